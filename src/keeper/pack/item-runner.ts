import { setImmediate, setTimeout } from "node:timers/promises";

import type { ProcessStat } from "../../contract/proc/stat.ts";
import type { Reason } from "../../core/causes.ts";
import { limits } from "../../core/limits.ts";
import type { ItemDetails, Manifest } from "../../core/pack/report.ts";
import { graceRanOut } from "../../core/stop/grace.ts";
import {
  advanceStop,
  createStop,
  firstRound,
  limitStop,
  type StopDeps,
} from "../../core/stop/stop.ts";
import type { RunEnd } from "../../core/store/journal.ts";
import { outcomeOf } from "../../core/task/retry.ts";
import { withFailure } from "../../core/task/shell-verdict.ts";
import {
  describeLeftover,
  killedJobs,
  type Leftover,
  leftoverText,
} from "../process/background-jobs.ts";
import { describe } from "../process/describe.ts";
import { readProcess, signal } from "../process/processes.ts";
import type { Command } from "../process/spawner.ts";
import type { Child, Children } from "./children.ts";
import { type ItemLimits, itemProcesses } from "./item-limits.ts";
import type { ItemLogs } from "./item-logs.ts";

export interface ItemEnd extends ItemDetails {
  readonly kind: "success" | "error" | "timedout" | "stopped";
}

/** Runs one command at a time. */
interface ItemRunner {
  /** Resolves once all of the command's processes are gone. */
  run(command: Command): Promise<ItemEnd>;
  /** Ends early if the pack is stopped. */
  sleepUntil(dueMs: number): Promise<void>;
  isStopping(): boolean;
}

const waitMsMax = 100;
/** Limits are checked this often at first, because most items are short. */
const checkMsMin = 10;

interface ItemRunnerDeps {
  readonly children: Children;
  readonly logs: ItemLogs;
  readonly guard: ItemLimits;
}

interface Running {
  readonly child: Child;
  /** Both are on the clock of `performance.now`. */
  readonly startMs: number;
  checkAtMs: number;
  breach?: Reason | undefined;
}

export function createItemRunner(
  deps: ItemRunnerDeps,
  { timeoutMs, killGraceMs }: Manifest,
): ItemRunner {
  const { children, guard } = deps;
  let hasTerm = false;
  const isStopping = (): boolean => hasTerm;
  process.on("SIGTERM", () => (hasTerm = true));

  async function run(command: Command): Promise<ItemEnd> {
    const child = guard.asVictim(() => children.start(command));
    if ("reason" in child) return { ...child, kind: "error", cause: "start-failed" };
    const startMs = performance.now();
    const item: Running = { child, startMs, checkAtMs: startMs + checkMsMin };
    const isOver = () => child.exit ?? item.breach ?? isStopping();
    if (!(await until(deps, item, isOver, timeoutMs || Infinity))) {
      return endOf(guard, item, "timedout", await stopItem(deps, item, killGraceMs));
    }
    // To the keeper this runner is the program, so the item has got no signal yet.
    if (isStopping()) return endOf(guard, item, "stopped", await stopItem(deps, item, killGraceMs));
    const killed = child.isGone ? [] : await finish(deps, item, limits.leftoverGraceMs);
    const hasLeftovers = killed.length > 0 && !item.breach;
    const end = endOf(guard, item, "exited", hasLeftovers ? leftoverText(killed) : undefined);
    return withFailure(end, killedJobs(killed));
  }

  return {
    run,
    async sleepUntil(dueMs) {
      while (!isStopping() && performance.now() < dueMs)
        await setTimeout(Math.min(waitMsMax, Math.max(1, dueMs - performance.now())));
    },
    isStopping,
  };
}

/** Returns false if `ms` pass first. */
async function until(
  { children, logs, guard }: ItemRunnerDeps,
  item: Running,
  isMet: () => unknown,
  ms: number,
): Promise<boolean> {
  const endMs = performance.now() + ms;
  while (!isMet()) {
    const beforeMs = performance.now();
    children.wait(item.child, Math.ceil(Math.max(0, Math.min(endMs, item.checkAtMs) - beforeMs)));
    logs.copy();
    const nowMs = performance.now();
    if (nowMs >= item.checkAtMs && !item.child.isGone) {
      item.breach ??= guard.check();
      item.checkAtMs = nowMs + Math.min(waitMsMax, checkMsMin + (nowMs - item.startMs) / 10);
    }
    // Lets the handler of TERM run.
    await setImmediate();
    if (beforeMs >= endMs) return Boolean(isMet());
  }
  return true;
}

/** Returns the processes that had to be killed. A breach ends the grace. */
async function finish(
  deps: ItemRunnerDeps,
  item: Running,
  graceMs: number,
): Promise<readonly Leftover[]> {
  const { child } = item;
  await until(deps, item, () => child.isGone ?? item.breach, graceMs);
  const session = readProcess(process.pid)?.session;
  const killed = itemProcesses().flatMap((one) => describeLeftover(one, session) ?? []);
  while (!child.isGone) {
    if (!child.exit) signal(-child.pid, "SIGKILL");
    const answers = new Set(itemProcesses().map(({ pid }) => signal(pid, "SIGKILL")));
    if (child.exit && answers.has("denied") && answers.size === 1) break;
    await until(deps, item, () => child.isGone, waitMsMax);
  }
  return killed;
}

/** Follows the keeper's `endOf`. Call it once for each item, when its processes are gone. */
function endOf(
  guard: ItemLimits,
  item: Running,
  cause: "exited" | "timedout" | "stopped",
  remark: string | undefined,
): ItemEnd {
  const kill = guard.takeKill() ?? item.breach;
  const refusal = guard.takeRefusedFork();
  const exit = kill && cause === "exited" ? { signal: "SIGKILL" } : item.child.exit;
  const isSuccess = cause === "exited" && exit?.exitCode === 0;
  if (isSuccess && remark === undefined) return { kind: "success", exitCode: 0 };
  const breaches = (isSuccess ? [] : [kill, refusal]).filter((one) => one !== undefined);
  const reasons = breaches.map(({ text }) => text);
  if (remark !== undefined) reasons.push(remark);
  const end: RunEnd = {
    cause,
    at: 0,
    ...exit,
    ...(breaches[0] && { breach: breaches[0].cause }),
    ...(reasons.length > 0 && { reason: reasons.join(" ") }),
  };
  const { at: _at, ...outcome } = outcomeOf(end);
  return outcome as ItemEnd;
}

/** Stops an item as the keeper stops a task. Returns a reason if the grace ran out. */
async function stopItem(
  deps: ItemRunnerDeps,
  item: Running,
  graceMs: number,
): Promise<string | undefined> {
  const { child } = item;
  const signals: StopDeps<ProcessStat> = {
    describe,
    terminate: (processes, areAll) =>
      terminate(processes, areAll && !child.exit ? child.pid : undefined),
    signal,
    isOnTerminal: false,
  };
  const stop = createStop(graceMs);
  limitStop(stop, graceMs, performance.now());
  firstRound(stop, signals, itemProcesses());
  const isOver = () => child.isGone ?? item.breach;
  while (!isOver()) {
    const leftMs = advanceStop(stop, signals, itemProcesses(), performance.now());
    if (leftMs === 0) break;
    await until(deps, item, isOver, Math.min(leftMs, waitMsMax));
  }
  await finish(deps, item, 0);
  return stop.isKilled && graceMs > 0 ? graceRanOut(graceMs) : undefined;
}

/** Signals the group, if one is given, and the processes that are not in it. */
function terminate(processes: readonly ProcessStat[], group: number | undefined): void {
  const outside = processes.filter((one) => one.group !== group).map(({ pid }) => pid);
  for (const target of group === undefined ? outside : [-group, ...outside])
    for (const name of ["SIGTERM", "SIGCONT"] as const) signal(target, name);
}
