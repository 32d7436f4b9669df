import type { Value } from "../register/value.ts";
import { claimableInMs, type Clocks } from "./claimable-at.ts";
import type { TaskRecord } from "./record.ts";

/** The task states that users see, in lifecycle order (docs/concepts.md). */
export const taskStates = [
  "SCHEDULED",
  "BLOCKED",
  "WAITING",
  "PAUSED",
  "HELD",
  "CLAIMED",
  "RUNNING",
  "SUCCESS",
  "ERROR",
  "TIMEDOUT",
  "STOPPED",
  "EXPIRED",
  "SKIPPED",
  "LOST",
] as const;
export type TaskState = (typeof taskStates)[number];

const finalStates: ReadonlySet<TaskState> = new Set([
  "SUCCESS",
  "ERROR",
  "TIMEDOUT",
  "STOPPED",
  "EXPIRED",
  "SKIPPED",
  "LOST",
]);

export function isFinal(state: TaskState): boolean {
  return finalStates.has(state);
}

/** The local conditions that affect a task's state, in addition to its register value. */
export interface Surroundings extends Clocks {
  /** A quorum of the voters has responded within the last 5 s. */
  readonly votersAnswer: boolean;
  /** The owner is alive and can store the outcome of its attempt. */
  readonly ownerAnswers: boolean;
}

/**
 * The state from the record alone, assuming that all nodes are reachable and all delays have
 * passed. It is exact for closed tasks, and is used in error messages about rejected changes.
 */
export function ownState(record: TaskRecord): TaskState {
  const late = { now: Infinity, time: () => Infinity };
  return taskState(record, { ...late, votersAnswer: true, ownerAnswers: true });
}

/** The displayed state. It is derived from the decided value and never stored. */
export function taskState(record: TaskRecord, surroundings: Surroundings): TaskState {
  const { value } = record.decided;
  // An operator gave the task up. It shows as LOST until its voters decide the real outcome.
  if (record.forced && value.phase !== "CLOSED") return "LOST";
  return valueState(value, record, surroundings);
}

function valueState(value: Value, record: TaskRecord, surroundings: Surroundings): TaskState {
  switch (value.phase) {
    case "OPEN":
      if (value.paused) return "PAUSED";
      if (!surroundings.votersAnswer) return "HELD";
      return claimableInMs(record, surroundings) > 0 ? "SCHEDULED" : "WAITING";
    case "CLAIMED":
      if (!surroundings.ownerAnswers) return "HELD";
      return record.started[value.n] === undefined ? "CLAIMED" : "RUNNING";
    case "CLOSED":
      return closedState(value, record);
    case "MOVED":
      return valueState(value.carry, record, surroundings);
  }
}

function closedState(value: Extract<Value, { phase: "CLOSED" }>, record: TaskRecord): TaskState {
  const late = record.late[value.n];
  switch (value.why) {
    case "done":
      return outcomeState((late ?? value.outcome)?.kind ?? "lost");
    case "cancelled":
      return "STOPPED";
    case "expired":
      return "EXPIRED";
    case "lost":
      return outcomeState(late?.kind ?? "lost");
    case "skipped":
      return late === undefined ? "SKIPPED" : outcomeState(late.kind);
  }
}

const outcomeStates = {
  success: "SUCCESS",
  error: "ERROR",
  timedout: "TIMEDOUT",
  stopped: "STOPPED",
  lost: "LOST",
} as const;

function outcomeState(kind: keyof typeof outcomeStates): TaskState {
  return outcomeStates[kind];
}
