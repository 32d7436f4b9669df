import type { Outcome, Value } from "../register/value.ts";
import { newestAttempts } from "./attempts.ts";
import type { TaskRecord } from "./record.ts";

/**
 * The record with how attempt `n` truly ended, told by its owner after nobody waited any more: it
 * replaces what is shown of a task that was closed as lost or skipped, and stands beside the
 * attempts that followed otherwise. The very record where there is nothing to add.
 */
export function withLateOutcome(record: TaskRecord, n: number, outcome: Outcome): TaskRecord {
  const { value } = record.decided;
  if (value.n === n && isUnknown(value)) {
    if (outcome.kind === "lost" || record.late[n] !== undefined) return record;
    return { ...record, late: { ...record.late, [n]: outcome } };
  }
  const isFollowed = value.n > n || value.phase === "OPEN";
  return isFollowed ? withAttemptEnd(record, n, outcome) : record;
}

/** With how attempt `n` ended, which another one follows. What was told of it once stands. */
export function withAttemptEnd(record: TaskRecord, n: number, outcome: Outcome): TaskRecord {
  if (record.ended[n] !== undefined) return record;
  return { ...record, ended: newestAttempts({ ...record.ended, [n]: outcome }) };
}

/** Whether the task is over and it could not be told how: its owner may have lost sight of it. */
function isUnknown(value: Value): boolean {
  if (value.phase !== "CLOSED") return false;
  const { why, outcome } = value;
  return why === "lost" || why === "skipped" || (why === "done" && outcome?.kind === "lost");
}
