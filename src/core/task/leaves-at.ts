import { limits } from "../limits.ts";
import { endedElsewhere } from "../record/imported.ts";
import type { TaskRecord } from "../record/record.ts";
import { ownState } from "./state.ts";

/** When a closed task finished, in unix milliseconds; 0 if the task is not closed. */
export function finishedAt({ decided: { value }, createdAt }: TaskRecord): number {
  return value.phase === "CLOSED" ? (value.outcome?.at ?? createdAt) : 0;
}

/**
 * When a closed task and its files are deleted, in unix milliseconds. Every node computes the same
 * time regardless of its configuration, because a record that one node drops is dropped everywhere.
 * An idempotency key lives in its task, so a keyed task stays for at least the default retention.
 */
export function leavesAt(record: TaskRecord): number {
  const { key } = record.decided.spec;
  const least = key === undefined ? 0 : limits.retentionMs;
  // The node that ran it may have had a date in the past.
  const endedAt = Math.max(finishedAt(record), record.createdAt);
  const from = record.imported && endedElsewhere(record) ? record.imported.at : endedAt;
  return from + Math.max(chosenRetentionMs(record) ?? limits.retentionMs, least);
}

/** The period that the task's type or node has set for its outcome, if any. */
export function chosenRetentionMs(record: TaskRecord): number | undefined {
  const { retention } = record.decided.spec;
  return ownState(record) === "SUCCESS" ? retention?.successMs : retention?.errorMs;
}
