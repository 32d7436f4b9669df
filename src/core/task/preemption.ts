// @see docs/protocol.md#preemption
import type { TaskId } from "../ids.ts";
import type { Outcome, Value } from "../register/value.ts";
import type { TaskRecord } from "./record.ts";

/** The task by which the last attempt is being preempted, or was. */
export function preemptedBy({ preemption, decided }: TaskRecord): TaskId | undefined {
  return preemption?.attempt === decided.value.n ? preemption.by : undefined;
}

/**
 * The keeper reports `stopped` for any exit after its signal, also with code 0. Another outcome
 * stands: the command had ended by itself, or its end is not confirmed.
 */
export function withPreemption(record: TaskRecord, outcome: Outcome): Outcome {
  const by = preemptedBy(record);
  if (by === undefined || outcome.kind !== "stopped") return outcome;
  const isSaved = record.checkpoint?.attempt === record.decided.value.n;
  const reason = `preempted by task ${by.slice(0, 8)}${isSaved ? "" : " (saved no checkpoint)"}`;
  return { ...outcome, cause: "preempted", reason };
}

/** The attempts that count against the retry policy. */
export function triesUsed({ ended = 0, preempted = 0 }: Value): number {
  return ended - preempted;
}
