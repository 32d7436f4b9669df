import { setImmediate, setTimeout } from "node:timers/promises";

import type { RunEnd } from "../../core/journal.ts";
import { limits } from "../../core/limits.ts";
import type { ItemDetails, Manifest } from "../../core/pack/report.ts";
import { outcomeOf } from "../../core/retry.ts";
import type { Reason } from "../../core/task/causes.ts";
import { listProcesses, nameOf, signal, withDescendants } from "../process/processes.ts";
import type { Command } from "../process/spawner.ts";
import { leftoverText } from "../run.ts";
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

/** The keeper sends TERM to all processes of a pack, but its scan may miss one that is this new. */
const unseenMs = 250;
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
      terminate(child.pid);
      await finish(deps, item, killGraceMs);
      return endOf(guard, item, "timedout");
    }
    if (isStopping()) {
      if (!child.exit && performance.now() - startMs < unseenMs) signal(-child.pid, "SIGTERM");
      await finish(deps, item, killGraceMs);
      return endOf(guard, item, "stopped");
    }
    const killed = child.isGone ? [] : await finish(deps, item, limits.leftoverGraceMs);
    return endOf(guard, item, "exited", item.breach ? [] : killed);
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

/** Returns the names of the processes that had to be killed. A breach ends the grace. */
async function finish(
  deps: ItemRunnerDeps,
  item: Running,
  graceMs: number,
): Promise<readonly string[]> {
  const { child } = item;
  await until(deps, item, () => child.isGone ?? item.breach, graceMs);
  const names = itemProcesses().flatMap(({ pid }) => nameOf(pid) ?? []);
  while (!child.isGone) {
    if (!child.exit) signal(-child.pid, "SIGKILL");
    const answers = new Set(itemProcesses().map(({ pid }) => signal(pid, "SIGKILL")));
    if (child.exit && answers.has("denied") && answers.size === 1) break;
    await until(deps, item, () => child.isGone, waitMsMax);
  }
  return names;
}

/** Follows the keeper's `endOf`. Call it once for each item, when its processes are gone. */
function endOf(
  guard: ItemLimits,
  item: Running,
  cause: "exited" | "timedout" | "stopped",
  leftovers: readonly string[] = [],
): ItemEnd {
  const kill = guard.takeKill() ?? item.breach;
  const refusal = guard.takeRefusedFork();
  const exit = kill && cause === "exited" ? { signal: "SIGKILL" } : item.child.exit;
  const isSuccess = cause === "exited" && exit?.exitCode === 0;
  if (isSuccess && leftovers.length === 0) return { kind: "success", exitCode: 0 };
  const breaches = (isSuccess ? [] : [kill, refusal]).filter((one) => one !== undefined);
  const reasons = breaches.map(({ text }) => text);
  if (leftovers.length > 0) reasons.push(leftoverText(leftovers));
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

/** Signals the item's group, and its processes that have left it, as `timeout` and `setsid` do. */
function terminate(group: number): void {
  const { processes } = listProcesses();
  const children = processes.filter(({ parent }) => parent === process.pid);
  const found = withDescendants(children, processes);
  const outside = found.filter((one) => one.group !== group).map(({ pid }) => pid);
  for (const target of [-group, ...outside])
    for (const name of ["SIGTERM", "SIGCONT"] as const) signal(target, name);
}
