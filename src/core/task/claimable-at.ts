import type { TaskRecord } from "../record/record.ts";
import { delayMsMaxAfter } from "./retry.ts";

/** The two time sources of a node, in unix milliseconds. */
export interface Clocks {
  /** The local clock, used for times that users set. */
  readonly now: number;
  /** Cluster time, used for retry delays: one node sets the deadline and all nodes observe it. */
  readonly time: () => number;
}

/**
 * Tolerated clock skew. A retry time that exceeds the policy's longest delay by more than this came
 * from a wrong clock and is ignored. A released claim is never delayed for longer either.
 */
const clockOffMsMax = 30_000;

/** The earliest time at which an open task may be claimed, in unix milliseconds; 0 means now. */
export function claimableAt(record: TaskRecord, time: Clocks["time"]): number {
  return Math.max(record.decided.spec.notBefore ?? 0, nextAttemptAt(record, time) ?? 0);
}

/** Milliseconds until an open task may be claimed; 0 means now. */
export function claimableInMs(record: Pick<TaskRecord, "decided">, { now, time }: Clocks): number {
  const notBeforeInMs = (record.decided.spec.notBefore ?? 0) - now;
  const nextAt = nextAttemptAt(record, time);
  return Math.max(0, notBeforeInMs, nextAt === undefined ? 0 : nextAt - time());
}

function nextAttemptAt(
  { decided }: Pick<TaskRecord, "decided">,
  time: Clocks["time"],
): number | undefined {
  const { value, spec } = decided;
  if (value.phase !== "OPEN" || value.notBefore === undefined) return undefined;
  const latest = time() + delayMsMaxAfter(spec.retry, value.ended ?? 1) + clockOffMsMax;
  return value.notBefore > latest ? undefined : value.notBefore;
}
