import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { TaskIndex } from "./task-index.ts";

/** A group's claimed members, at any depth. It scans the claimed tasks, which are few. */
export function claimedMembers(
  rows: TaskIndex,
  { id, decided }: TaskRecord,
): readonly TaskRecord[] {
  if (decided.spec.progress === undefined || decided.value.phase === "CLOSED") return [];
  function isBelow(task: TaskId): boolean {
    const group = rows.get(task)?.details?.member?.group;
    return group !== undefined && (group === id || isBelow(group));
  }
  return [...rows.bucket("claimed")].flatMap(({ record }) =>
    record?.decided.value.phase === "CLAIMED" && isBelow(record.id) ? record : [],
  );
}

/** A group's members that have not ended, at any depth. */
export function unendedMembers(rows: TaskIndex, { id }: TaskRecord): readonly TaskRecord[] {
  return [...rows.membersOf(id)].flatMap(({ finishedAt, record }) =>
    finishedAt === 0 && record ? [record, ...unendedMembers(rows, record)] : [],
  );
}
