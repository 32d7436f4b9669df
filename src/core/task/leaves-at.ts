import { limits } from "../limits.ts";
import type { TaskRecord } from "./record.ts";
import { ownState } from "./state.ts";

/** When a closed task has ended, in unix milliseconds; 0 for one that is not closed. */
export function finishedAt({ decided: { value }, createdAt }: TaskRecord): number {
  return value.phase === "CLOSED" ? (value.outcome?.at ?? createdAt) : 0;
}

/**
 * When a closed task leaves with its files, in unix milliseconds. Every node comes to the same
 * time, whatever it is configured to: a record that one of them has dropped leaves all of them. A
 * key is known by its task, so that this one stays as long as a key must be.
 */
export function leavesAt(record: TaskRecord): number {
  const { retention = {}, key } = record.decided.spec;
  const wanted = ownState(record) === "SUCCESS" ? retention.successMs : retention.errorMs;
  const least = key === undefined ? 0 : limits.retentionMs;
  const from = record.imported?.at ?? finishedAt(record);
  return from + Math.max(wanted ?? limits.retentionMs, least);
}
