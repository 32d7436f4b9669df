import { newestAttempts } from "../record/attempts.ts";
import type { TaskRecord } from "../record/record.ts";
import type { Outcome, Value } from "../register/value.ts";
import { withPreemption } from "./preemption.ts";

/**
 * Adds the real outcome of attempt `n`, which its owner reported after the cluster had given up on
 * it. If the task was closed as lost or skipped, this outcome is displayed instead. Otherwise it
 * joins the attempt history. Returns the same record if there is nothing to add.
 */
export function withLateOutcome(record: TaskRecord, n: number, outcome: Outcome): TaskRecord {
  const { value } = record.decided;
  if (awaitsLateOutcome(record, n)) {
    if (outcome.kind === "lost" || record.late[n] !== undefined) return record;
    return { ...record, late: { ...record.late, [n]: withPreemption(record, outcome) } };
  }
  const isFollowed = value.n > n || value.phase === "OPEN";
  return isFollowed ? withAttemptEnd(record, n, outcome) : record;
}

/** Records the outcome of attempt `n`, which another attempt follows. The first write wins. */
export function withAttemptEnd(record: TaskRecord, n: number, outcome: Outcome): TaskRecord {
  if (record.ended[n] !== undefined) return record;
  // The results of all kept attempts would not fit in a frame, and only the last one is used.
  const { result: _result, outputs: _outputs, pack: _pack, ...brief } = outcome;
  return { ...record, ended: newestAttempts({ ...record.ended, [n]: brief }) };
}

/** Whether the real outcome of attempt `n` would be displayed as the task's. */
export function awaitsLateOutcome({ decided: { value } }: TaskRecord, n: number): boolean {
  return value.n === n && isUnknown(value);
}

/** Whether the task closed without a known outcome, possibly because its owner lost track of it. */
function isUnknown(value: Value): boolean {
  if (value.phase !== "CLOSED") return false;
  const { why, outcome } = value;
  return why === "lost" || why === "skipped" || (why === "done" && outcome?.kind === "lost");
}

/** The outcome of a closed task. A late one replaces `lost` or `skipped`. */
export function finalOutcome({ decided: { value }, late }: TaskRecord): Outcome | undefined {
  return value.phase === "CLOSED" ? (late[value.n] ?? value.outcome) : undefined;
}
