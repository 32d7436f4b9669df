import type { TaskId } from "../../core/ids.ts";
import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { isCaughtUp, type Session } from "../base/session.ts";
import type { Runs } from "../execution/runs.ts";
import { keptRunsOf } from "../replica/kept-runs.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { Collector } from "../retention/collect.ts";
import type { ScheduleClock } from "./schedule-clock.ts";

interface RunPrunerDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly noticeIndex: NoticeIndex;
  readonly runs: Runs;
  readonly collector: Collector;
  readonly scheduleClock: ScheduleClock;
}

const roundEveryMs = 2_000;
/** A run stays this long after its end, so that those who wait for it can read its result. */
const keepMsMin = 3_000;
const batchRuns = 200;

/** Deletes or archives each schedule's ended runs beyond its limits. Every node does the same. */
export function createRunPruner(deps: RunPrunerDeps): Loop {
  const { ports, session, replica, named, collector } = deps;
  /** The schedules that may have runs to delete. */
  const changed = new Set<string>();
  named.onChange("schedule", (name) => changed.add(name));
  replica.onPublished(({ record: { decided } }) => {
    const name = decided.spec.schedule?.name;
    if (name !== undefined && decided.value.phase === "CLOSED") changed.add(name);
  });

  async function round(): Promise<void> {
    if (!isCaughtUp(session)) return;
    const ids: TaskId[] = [];
    for (const name of changed) {
      const excess = excessRuns(deps, name);
      if (excess.length === 0) changed.delete(name);
      for (const id of excess) if (canDelete(deps, id)) ids.push(id);
    }
    for (let start = 0; start < ids.length && session.phase === "ready"; start += batchRuns) {
      await collector.collect(ids.slice(start, start + batchRuns), (id) => isUnused(deps, id));
    }
  }

  return createPeriodic(ports.clock, roundEveryMs, () =>
    round().catch((error: unknown) => ports.log.warn("failed to delete old runs", { error })),
  );
}

function excessRuns(
  { named, replica, scheduleClock }: RunPrunerDeps,
  name: string,
): readonly TaskId[] {
  const keepRuns = named.get("schedule", name)?.definition.keepRuns ?? Infinity;
  if (replica.rows.bySchedule(name).length <= keepRuns) return [];
  return keptRunsOf(replica.rows, named, name, scheduleClock.changeTime(name)).excess;
}

function canDelete(deps: RunPrunerDeps, id: TaskId): boolean {
  const { ports, replica, collector, noticeIndex } = deps;
  if (noticeIndex.isNeeded(id)) return false;
  const isOld = (replica.rows.get(id)?.finishedAt ?? 0) + keepMsMin < ports.clock.now();
  return isOld && isUnused(deps, id) && !collector.isPostponed(id);
}

/** A group may have been retried since it was chosen. */
function isUnused({ replica: { rows }, runs }: RunPrunerDeps, id: TaskId): boolean {
  if (rows.get(id)?.finishedAt === 0 || rows.dependentsOf(id).length > 0) return false;
  // An attempt that was given up may still be running here, and needs its files.
  return runs.ofTask(id).length === 0;
}
