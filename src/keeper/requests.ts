import { uptime } from "node:os";

import type { RunName } from "../contract/keeper/line-fields.ts";
import {
  type DaemonHello,
  type DaemonLine,
  extendedLease,
  type StartLine,
} from "../contract/keeper/protocol.ts";
import { msPerTick } from "../contract/proc/stat.ts";
import type { RunFacts } from "../core/store/journal.ts";
import { runKey } from "./journal-lines.ts";
import type { KeeperState } from "./keeper-state.ts";
import { forget, forgetOthers, repeat } from "./report.ts";
import { factsOf, leaseLine, type Run, startLine, startTicksOf } from "./run.ts";
import { refuse, start, voidRun } from "./start.ts";

/** Handles one message of the daemon. */
export function handleRequest(state: KeeperState, line: DaemonLine): void {
  if (line.kind === "hello") return greet(state, line);
  if (line.kind === "recovered") return forgetOthers(state, line.open);
  if (line.kind === "withdraw") return withdraw(state);
  const { id, attempt } = line;
  const run = state.table.byKey.get(runKey(line));
  switch (line.kind) {
    case "start":
      return run === undefined ? admit(state, line) : repeat(state, run);
    case "stop":
      return stop(state, line, run);
    case "extend":
      return run === undefined ? extendQueued(state, line) : extend(state, run, line.untilMs);
    case "retime":
      return retime(state, run, line.timeoutMs);
    case "inquire":
      return state.report({ kind: "facts", id, attempt, facts: factsFor(state, line, run) });
    case "measure":
      return measure(state, line, run);
    case "acknowledge":
      return acknowledge(state, run);
  }
}

function admit(state: KeeperState, line: StartLine): void {
  if (line.maxRunning !== undefined) return state.queue.put(line);
  state.queue.remove(line);
  start(state, line);
}

function withdraw(state: KeeperState): void {
  for (const line of state.queue.removeAll()) refuse(state, line, "No slot became free in time.");
}

function stop(state: KeeperState, line: RunName & { graceMs: number }, run?: Run): void {
  if (run?.phase === "running") state.terminator.stop(run, "stopped", line.graceMs);
  else if (run !== undefined) repeat(state, run);
  else if (state.queue.remove(line)) refuse(state, line, "It was stopped before it started.");
}

function extendQueued({ queue }: KeeperState, line: RunName & { untilMs: number }): void {
  const queued = queue.find(line);
  if (queued === undefined) return;
  queue.put({ ...queued, leaseUntilMs: extendedLease(queued.leaseUntilMs, line.untilMs) });
}

function retime(
  { journal, limitTime }: KeeperState,
  run: Run | undefined,
  timeoutMs: number,
): void {
  if (run?.phase !== "running" || run.timeoutMs === timeoutMs) return;
  const ticks = startTicksOf(run);
  const ranMs = ticks ? uptime() * 1_000 - ticks * msPerTick : Date.now() - run.startedAt;
  run.timeoutMs = timeoutMs;
  journal.append(startLine(run));
  limitTime(run, timeoutMs === 0 ? Infinity : timeoutMs - ranMs);
}

function acknowledge(state: KeeperState, run: Run | undefined): void {
  if (run?.phase === "over") forget(state, run);
  else if (run !== undefined) run.isAcknowledged = true;
}

function greet(state: KeeperState, { enforcement }: DaemonHello): void {
  if (enforcement !== undefined) state.limiter.configure(enforcement);
}

function measure({ monitor, report }: KeeperState, { id, attempt }: RunName, run?: Run): void {
  const usage = run?.phase === "running" && !run.control ? { usage: monitor.measure(run) } : {};
  report({ kind: "usage", id, attempt, ...usage });
}

/** Journals the lease, so that a later keeper does not kill the run too early. */
function extend({ leases, journal }: KeeperState, run: Run, untilMs: number): void {
  if (run.phase === "over") return;
  leases.extend(run, untilMs);
  journal.append(leaseLine(run));
}

/** Voids an unknown attempt, so that it can never start after this response. */
function factsFor(state: KeeperState, name: RunName, run: Run | undefined): RunFacts {
  if (run !== undefined) return factsOf(run);
  state.queue.remove(name);
  if (state.tombstones.has(name)) return { kind: "vanished", pid: 0, startedAt: 0 };
  return factsOf(voidRun(state, name, unasked));
}

const unasked = "The attempt had not started when the node asked for its status.";
