import { sameData } from "../../core/compare.ts";
import { isRunningOut } from "../../core/health/disk.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { DiskWarning, LargeResult } from "../../core/membership/health.ts";
import { oneLine } from "../../core/notify/message.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { Replica } from "../replica/replica.ts";
import { outermostGroup } from "../replica/root-task.ts";
import type { Row } from "../replica/rows/row.ts";
import type { LocalResults } from "./local-results.ts";
import { diskUsed } from "./results-quota.ts";

interface DiskWarningDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly localResults: LocalResults;
  readonly announce: Announce;
}

/** The situation in which the warning was last computed. `at` is monotonic. */
interface Look {
  readonly at: number;
  readonly version: number;
  readonly freeBytes: number;
}

const tickMs = 5_000;
/** How long a warning lasts if results have changed, and if only time has passed. */
const ageMsMax = { changed: 60_000, unchanged: 3_600_000 };
/** A larger change of the free space is looked at at once. */
const notableShare = 0.05;
const nameCharactersMax = 60;

/** Announces that this node's disk is running out, with the results that take the most of it. */
export function createDiskWarning(deps: DiskWarningDeps): Loop {
  const { ports, session, replica, localResults } = deps;
  const { clock, log } = ports;
  let last: Look | undefined;

  function isDue(now: Look): boolean {
    if (last === undefined) return true;
    if (Math.abs(now.freeBytes - last.freeBytes) > last.freeBytes * notableShare) return true;
    return (
      now.at - last.at >= (now.version === last.version ? ageMsMax.unchanged : ageMsMax.changed)
    );
  }

  async function refresh(): Promise<void> {
    const { freeBytes } = ports.host().disk;
    const now = { at: clock.monotonic(), version: localResults.version(), freeBytes };
    if (session.served === undefined || !localResults.areKnown()) return;
    // The list must not go on naming a task that was removed.
    const isStale = session.diskWarning?.largest.some(({ id }) => !replica.rows.get(id as TaskId));
    if (!isStale && !isDue(now)) return;
    last = now;
    const warning = (await warningOf(deps)) ?? null;
    if (session.phase === "stopping" || sameData(warning, session.diskWarning ?? null)) return;
    session.diskWarning = warning;
    deps.announce();
  }

  return createPeriodic(clock, tickMs, () =>
    refresh().catch((error: unknown) => log.warn("failed to measure the results", { error })),
  );
}

async function warningOf(deps: DiskWarningDeps): Promise<DiskWarning | undefined> {
  const { ports, localResults } = deps;
  const host = ports.host();
  // Nothing is measured if the disk has room for all of its contents once more.
  if (!isRunningOut(host.disk, diskUsed(host))) return undefined;
  const rows = await localResults.list();
  const since = ports.clock.now() - limits.diskForecastMs;
  let recentBytes = 0;
  for (const { id, finishedAt, leavesAt } of rows) {
    // A result that expires within the week makes room for its successor.
    const isLasting = leavesAt - finishedAt > limits.diskForecastMs;
    if (finishedAt > since && isLasting) recentBytes += await localResults.bytesOf(id);
  }
  if (!isRunningOut(host.disk, recentBytes)) return undefined;
  // The task that has filled the disk cannot be recorded as ended. The store's error names it.
  const isComplete = deps.session.phase !== "storeless";
  return { recentBytes, largest: isComplete ? await largestOf(deps, rows) : [] };
}

/** Members count for their group, because `rm` takes the group. */
async function largestOf(deps: DiskWarningDeps, rows: readonly Row[]) {
  const { replica, localResults, options } = deps;
  const sizes = new Map<TaskId, number>();
  for (const row of rows) {
    const { id, finishedAt, details } = outermostGroup(replica, row);
    // The command would cancel a group that still runs. A member's group may be missing here.
    if (finishedAt === 0 || details?.member) continue;
    sizes.set(id, (sizes.get(id) ?? 0) + (await localResults.bytesOf(row.id)));
  }
  const largestFirst = [...sizes].toSorted(([, a], [, b]) => b - a);
  const leastBytes = (largestFirst[0]?.[1] ?? 0) * notableShare;
  return largestFirst
    .slice(0, limits.largestResultsMax)
    .filter(([, bytes]) => bytes > leastBytes)
    .map(([id, bytes]): LargeResult => {
      const { name, schedule } = replica.rows.get(id)?.details ?? {};
      // Alerts quote it. The name of an imported job has its arguments.
      if (name === undefined || schedule !== undefined || options.hasAccounts) return { id, bytes };
      return { id, name: oneLine(name, nameCharactersMax), bytes };
    });
}
