// @see docs/protocol.md#preemption

import type { Preemption, TaskRecord } from "../record/record.ts";
import { isStopping, type Outcome, type Value } from "../register/value.ts";
import { checkpointAdvice, losesLongRun } from "./starts-over.ts";

/** Set if the last attempt is being preempted, or was. */
export function currentPreemption({ preemption, decided }: TaskRecord): Preemption | undefined {
  return preemption?.attempt === decided.value.n ? preemption : undefined;
}

/** Whether a cancel or a preemption has told this attempt to stop. */
export function isToldToStop({ preemption, decided: { value } }: TaskRecord, attempt: number) {
  return preemption?.attempt === attempt || (value.n === attempt && isStopping(value));
}

/** When the last attempt outlives `timeout_max`. Undefined if it never has to make way for that. */
export function overdueAt({ decided: { spec, value }, started }: TaskRecord): number | undefined {
  const at = started[value.n]?.at;
  if (!spec.preemptible || spec.timeoutMsMax === undefined || at === undefined) return undefined;
  return at + spec.timeoutMsMax;
}

export function describePreempter({ by, drain }: Preemption): string {
  return drain === undefined ? `task ${by.slice(0, 8)}` : `the drain of ${drain}`;
}

/**
 * The keeper reports `stopped` for any exit after its signal, also with code 0. Another outcome
 * stands: the command had ended by itself, or its end is not confirmed.
 */
export function withPreemption(record: TaskRecord, outcome: Outcome): Outcome {
  const preemption = currentPreemption(record);
  if (preemption === undefined || outcome.kind !== "stopped") return outcome;
  const isOverdue = !preemption.drain && (overdueAt(record) ?? Infinity) <= outcome.at;
  const notes = [
    ...(isOverdue ? ["ran longer than timeout_max"] : []),
    ...(outcome.isKilled ? ["killed when its --kill-grace ran out"] : []),
    ...checkpointNotes(record, outcome),
  ];
  const details = notes.length === 0 ? "" : ` (${notes.join("; ")})`;
  const reason = `preempted by ${describePreempter(preemption)}${details}`;
  return { ...outcome, cause: "preempted", reason };
}

function checkpointNotes(record: TaskRecord, { at }: Outcome): readonly string[] {
  const { spec, value } = record.decided;
  if (record.checkpoint?.attempt === value.n) return [];
  const usesCheckpoints = record.checkpoint !== undefined || Boolean(spec.checkpointPaths?.length);
  const ranMs = at - (record.started[value.n]?.at ?? at);
  const advice = !usesCheckpoints && losesLongRun(spec, ranMs) ? [checkpointAdvice] : [];
  return ["saved no checkpoint", ...advice];
}

/** The attempts that count against the retry policy. */
export function triesUsed({ ended = 0, preempted = 0 }: Value): number {
  return ended - preempted;
}

/** Whether the attempt runs, is not being stopped yet, and could return to the queue. */
export function yieldsToDrain(record: TaskRecord, attempt: number): boolean {
  const { spec, value } = record.decided;
  if (!spec.preemptible || record.forced || record.started[attempt] === undefined) return false;
  if (value.phase !== "CLAIMED" || value.n !== attempt) return false;
  return !value.stop && currentPreemption(record) === undefined;
}
