import { limits } from "../limits.ts";
import { endedElsewhere } from "../record/imported.ts";
import type { TaskRecord } from "../record/record.ts";
import { foreverMs, untilRemovedMs } from "../spec/retention.ts";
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

/** Whether a result of `leavesAt` stands for no date at all. */
export function isNever(time: number): boolean {
  return time > untilRemovedMs;
}

/** Whether a result of `leavesAt` comes from the period `"forever"`. */
export function isForever(time: number): boolean {
  return time > foreverMs;
}

/** Whether a result of `leavesAt` is that of a task that has stayed by default for a week. */
export function hasStayedLong(time: number, now: number): boolean {
  return isNever(time) && time - untilRemovedMs + limits.retentionMs < now;
}

/**
 * Whether a key can have created a task at `createdAt` in place of one that ended at `endedAt`.
 * Even a removed task holds its key for the default period. Half of it allows for wrong clocks.
 */
export function mayHaveFreedKey(endedAt: number, createdAt: number): boolean {
  return endedAt > 0 && endedAt + limits.retentionMs / 2 < createdAt;
}
