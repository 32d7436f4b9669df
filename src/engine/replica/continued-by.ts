import type { TaskId } from "../../core/ids.ts";
import type { Row } from "./rows/row.ts";
import type { TaskIndex } from "./task-index.ts";

/** The retry of a group that is no member itself, if it has a new id and may keep its members. */
export function continuedBy(rows: TaskIndex, id: TaskId): TaskId | undefined {
  const copy = rows.retriedBy(id);
  if (copy === undefined || rows.get(copy) === undefined) return undefined;
  return rows.get(id)?.details?.member || rows.membersOf(id).length === 0 ? undefined : copy;
}

/** The task for as long as which this one is kept. */
export function keptWith(rows: TaskIndex, { id, details }: Row): TaskId | undefined {
  return details?.member?.group ?? details?.cleanupOf?.id ?? continuedBy(rows, id);
}
