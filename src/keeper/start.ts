import type { RunName } from "../contract/keeper/line-fields.ts";
import type { StartLine } from "../contract/keeper/protocol.ts";
import { limits } from "../core/limits.ts";
import { formsToMask } from "../core/log/masker.ts";
import { isPackRunner } from "../core/pack/report.ts";
import { runKey } from "./journal-lines.ts";
import type { KeeperState } from "./keeper-state.ts";
import { launch, type LaunchResult, notRunnable } from "./launch.ts";
import { confinementVariable } from "./limits/guard.ts";
import { nonceVariable, sharedNoncePrefix, sparingNoncePrefix } from "./process/processes.ts";
import { readOnlyPrefix } from "./process/read-only.ts";
import { finish, forget } from "./report.ts";
import { createRun, isExec, linesOf, type Run, startLine } from "./run.ts";
import { nothing } from "./timer.ts";

/** Starts a new attempt. It is journaled first, so that it can never start twice. */
export function start(state: KeeperState, line: StartLine): void {
  const { table, journal, nonce, report } = state;
  const { id, attempt, directory, leaseUntilMs } = line;
  if (state.tombstones.has(line)) {
    const reason = "The attempt already ran, and its outcome was acknowledged.";
    return report({ kind: "ended", id, attempt, end: { cause: "lost", at: Date.now(), reason } });
  }
  if (table.byKey.size >= limits.keeperRunsMax) {
    const reason = "The keeper holds too many unacknowledged outcomes.";
    return forget(state, refuse(state, line, reason));
  }
  if (state.leases.isOver(leaseUntilMs)) {
    refuse(state, line, "The attempt's lease expired before it could start.");
    return;
  }
  const run = createRun({
    id,
    attempt,
    nonce: noncePrefixOf(line) + nonce(),
    timeoutMs: line.timeoutMs,
    killGraceMs: line.killGraceMs,
    directory: isExec(line) ? undefined : directory,
    askedAt: Date.now(),
    isChild: true,
    leaseUntilMs,
  });
  run.control = line.control;
  run.userId = line.user?.userId;
  if (line.limits !== undefined)
    run.confinement = state.limiter.plan(line.limits, cgroupName(state, line));
  table.byKey.set(run.key, run);
  table.liveByNonce.set(run.nonce, run);
  for (const fact of linesOf(run)) journal.append(fact);
  const problem = journal.flush();
  if (problem !== undefined) {
    refuse(state, line, `The keeper cannot write its journal: ${problem}.`);
    return;
  }
  spawn(state, line, run);
}

function spawn(state: KeeperState, line: StartLine, run: Run): void {
  const { spawner, outputs, terminator, turn } = state;
  const { argv, environment, directory, user, io } = line;
  const secrets = secretsOf(line);
  run.secrets = [...secrets, ...(line.hidden ?? [])].flatMap(formsToMask);
  if ((secrets.length > 0 || hasKeys(line) || io) && !outputs.canMask) {
    const what = io ? "open a stream to the command" : "mask secrets in the output";
    const reason = `Cannot ${what}, because the keeper could not load koffi; run \`blanket doctor\`.`;
    return settle(state, run, { kind: "unstartable", exitCode: notRunnable, reason });
  }
  run.started = line;
  let isLater = false;
  const isHurried = (): boolean => (run.stopCause ?? run.lateStopCause) !== undefined;
  function hangUp(): void {
    terminator.stop(run, "stopped", run.killGraceMs);
    turn();
  }
  const tap = io && { io, hangUp, hasLog: !isExec(line) };
  const opening = { directory, isHurried, user, tap, hasOwnOrder: isPackRunner(argv) };
  const openOutput = () => (run.output ??= outputs.open({ ...opening, secrets: run.secrets }));
  const entries = confine(state, run);
  const command = { argv, directory, environment: { ...environment, ...ownVariables(run) } };
  const prefix = user === undefined ? readOnlyPrefix(line.readOnly) : [];
  launch(spawner, { ...command, user, entries, prefix }, openOutput, (result) => {
    settle(state, run, result);
    if (isLater) turn();
  });
  isLater = true;
}

function ownVariables({ nonce, confinement }: Run): StartLine["environment"] {
  if (confinement?.limits.oomPolicy !== "item") return { [nonceVariable]: nonce };
  return { [nonceVariable]: nonce, [confinementVariable]: JSON.stringify(confinement) };
}

function noncePrefixOf({ control, sparesDescendants }: StartLine): string {
  if (sparesDescendants) return sparingNoncePrefix;
  return control === undefined ? "" : sharedNoncePrefix;
}

/** The random part keeps apart the runs of several nodes that share a cgroup. */
function cgroupName({ nonce }: KeeperState, { id }: RunName): string {
  return `blanket-${id.slice(0, 8).replaceAll(/\W/g, "_")}-${nonce().slice(0, 12)}`;
}

function confine({ limiter, journal }: KeeperState, run: Run): readonly string[] {
  const planned = run.confinement;
  const entries = limiter.confine(run);
  if (run.confinement !== planned) journal.append(startLine(run));
  return entries;
}

function secretsOf({ environment, masked = [] }: StartLine): readonly string[] {
  return masked.flatMap((name) => (Object.hasOwn(environment, name) && environment[name]) || []);
}

/** The submitter's token does not count, because it works only for the task's own Unix user. */
function hasKeys({ environment, hidden = [] }: StartLine): boolean {
  return hidden.some((value) => value !== environment["BLANKET_SUBMITTER_TOKEN"]);
}

/** Ensures that the attempt never starts. */
export function voidRun(state: KeeperState, { id, attempt }: RunName, reason: string): Run {
  const { table, journal } = state;
  const key = runKey({ id, attempt });
  const run =
    table.byKey.get(key) ??
    createRun({
      id,
      attempt,
      nonce: "",
      timeoutMs: 0,
      killGraceMs: 0,
      directory: undefined,
      askedAt: Date.now(),
      isChild: true,
      leaseUntilMs: undefined,
    });
  run.voided = reason;
  run.secrets = [];
  run.started = undefined;
  run.phase = "over";
  table.byKey.set(key, run);
  table.liveByNonce.delete(run.nonce);
  journal.append({ kind: "void", id, attempt, reason });
  return run;
}

/** Voids the attempt, and reports that. */
export function refuse(state: KeeperState, run: RunName, reason: string): Run {
  state.report({ kind: "voided", id: run.id, attempt: run.attempt, reason });
  return voidRun(state, run, reason);
}

function settle(state: KeeperState, run: Run, result: LaunchResult): void {
  // No process has entered the cgroups, so this does not wait.
  if (result.kind !== "spawned") state.monitor.release(run, nothing);
  switch (result.kind) {
    case "spawned":
      return began(state, run, result);
    case "short":
      run.output?.discard();
      run.output = undefined;
      refuse(state, run, result.reason);
      return;
    case "unstartable": {
      const { exitCode, reason } = result;
      // The pipes are empty, so this does not wait.
      run.output?.close(nothing);
      return finish(state, run, { cause: "unstartable", at: Date.now(), exitCode, reason });
    }
  }
}

function began(
  { table, introduceSoon, limitTime, leases, monitor }: KeeperState,
  run: Run,
  { pid, session }: Extract<LaunchResult, { kind: "spawned" }>,
): void {
  run.pid = pid;
  run.session = session;
  run.startedAt = Date.now();
  run.phase = "running";
  table.byPid.set(pid, run);
  run.output?.tap?.began();
  introduceSoon(run);
  if (run.timeoutMs > 0) limitTime(run, run.timeoutMs);
  leases.keep(run);
  monitor.wake();
}
