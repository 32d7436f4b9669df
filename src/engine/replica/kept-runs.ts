import type { TaskId } from "../../core/ids.ts";
import { comparePositions } from "../../core/task/filter.ts";
import { hasFailed, type TaskState } from "../../core/task/state.ts";
import type { NamedIndex } from "./named-index.ts";
import type { Row } from "./rows/row.ts";
import type { TaskIndex } from "./task-index.ts";

export function isFailedRun({ bucket }: Row): boolean {
  return hasFailed(bucket as TaskState);
}

/** A schedule keeps its newest run that has ended and its newest failed run, however old. */
export function isKeptRun(rows: TaskIndex, named: NamedIndex, id: TaskId): boolean {
  const run = rows.get(id);
  const name = run?.details?.schedule?.name;
  if (!run || name === undefined || named.get("schedule", name) === undefined) return false;
  const replaces = isFailedRun(run) ? isFailedRun : (other: Row) => other.finishedAt > 0;
  return !rows
    .bySchedule(name)
    .some((other) => replaces(other) && comparePositions(other, run) > 0);
}
