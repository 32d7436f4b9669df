import type { TaskId } from "../../core/ids.ts";
import {
  type EndedRun,
  keptAfterRemoval,
  type KeptRuns,
  keptRuns,
  newestFirst,
} from "../../core/schedule/kept-runs.ts";
import { cursorAheadMsMax } from "../../core/schedule/step.ts";
import { isForever } from "../../core/task/leaves-at.ts";
import { hasFailed, type TaskState } from "../../core/task/state.ts";
import { keptWith } from "./continued-by.ts";
import type { NamedIndex } from "./named-index.ts";
import type { Row } from "./rows/row.ts";
import type { TaskIndex } from "./task-index.ts";

export function isFailedRun({ bucket }: Row): boolean {
  return hasFailed(bucket as TaskState);
}

export function keptRunsOf(
  rows: TaskIndex,
  named: NamedIndex,
  name: string,
  now: number,
): KeptRuns {
  const definition = named.get("schedule", name)?.definition;
  const ended = rows.bySchedule(name).filter(({ finishedAt }) => finishedAt > 0);
  const runs = newestFirst(ended.map(toEndedRun), now + cursorAheadMsMax);
  return definition === undefined ? keptAfterRemoval(runs) : keptRuns(definition, runs);
}

function toEndedRun(row: Row): EndedRun {
  const { id, createdAt, details } = row;
  return {
    id,
    createdAt,
    scheduledAt: details?.schedule?.at ?? createdAt,
    isFailed: isFailedRun(row),
    isSuccess: row.bucket === "SUCCESS",
    hasRetention: details?.hasRetention === true,
    isForever: isForever(row.leavesAt),
  };
}

/**
 * Tests whether a task outlives its retention, as a run or as a member or cleanup of one. The test
 * reads each schedule's runs only once, so make a new one for each pass.
 */
export function keptRunTest(
  rows: TaskIndex,
  named: NamedIndex,
  now: number,
): (id: TaskId) => boolean {
  const known = new Map<string, KeptRuns>();
  function lastingOf(name: string): ReadonlySet<TaskId> {
    const kept = known.get(name) ?? keptRunsOf(rows, named, name, now);
    known.set(name, kept);
    return kept.lasting;
  }
  return function isKept(id): boolean {
    const row = rows.get(id);
    if (row === undefined) return false;
    const name = row.details?.schedule?.name;
    if (name !== undefined && lastingOf(name).has(id)) return true;
    const parent = keptWith(rows, row);
    return parent !== undefined && isKept(parent);
  };
}
