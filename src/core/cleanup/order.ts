// When an attempt needs a cleanup. @see docs/protocol.md#cleanups

import type { TaskRecord } from "../record/record.ts";
import type { Outcome, Value, CleanupOrder } from "../register/value.ts";

/** The cleanup of the last attempt. It stays in the value until the next claim or edit. */
export function orderIn(value: Value): CleanupOrder | undefined {
  if (value.phase === "MOVED") return orderIn(value.carry);
  return value.phase === "CLAIMED" ? undefined : value.cleanup;
}

/** Whether attempt `n` must be cleaned up if it ends with `outcome`. */
export function needsCleanup(record: TaskRecord, n: number, outcome: Outcome): boolean {
  const { cleanup } = record.decided.spec;
  if (cleanup === undefined || outcome.kind === "success") return false;
  if (cleanup.fromCheckpoint) return record.checkpoint?.attempt === n;
  return record.started[n] !== undefined || mayHaveRun(outcome);
}

/** A node can be lost before it has reported a start. */
function mayHaveRun({ kind, exitCode, signal }: Outcome): boolean {
  return kind === "lost" || kind === "timedout" || (exitCode ?? signal) !== undefined;
}
