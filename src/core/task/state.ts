import type { Value } from "../register/value.ts";
import { claimableInMs, type Clocks } from "./claimable-at.ts";
import type { TaskRecord } from "./record.ts";

/** States as users see them, in the order of a task's life (CONTRACT section 2). */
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
/** A member of {@link taskStates}. */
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

/** Whether nothing more happens to a task in this state. */
export function isFinal(state: TaskState): boolean {
  return finalStates.has(state);
}

/** What is known around a register's value, on the node that is asked. */
export interface Surroundings extends Clocks {
  /** A majority of the voters has answered within the last 5 s. */
  readonly votersAnswer: boolean;
  /** The owner is alive and can store the end of its attempt. */
  readonly ownerAnswers: boolean;
}

/**
 * The state by the record alone, as where everybody answers and every time has come: exact for
 * closed tasks, and what sentences about a refused change name.
 */
export function ownState(record: TaskRecord): TaskState {
  const late = { now: Infinity, time: () => Infinity };
  return taskState(record, { ...late, votersAnswer: true, ownerAnswers: true });
}

/** The state to show: computed from the decided value, never stored (PROTOCOL section 2). */
export function taskState(record: TaskRecord, around: Surroundings): TaskState {
  const { value } = record.decided;
  // Given up by an operator, until its voters say how it truly ended.
  if (record.forced && value.phase !== "CLOSED") return "LOST";
  return valueState(value, record, around);
}

function valueState(value: Value, record: TaskRecord, around: Surroundings): TaskState {
  switch (value.phase) {
    case "OPEN":
      if (value.paused) return "PAUSED";
      if (!around.votersAnswer) return "HELD";
      return claimableInMs(record, around) > 0 ? "SCHEDULED" : "WAITING";
    case "CLAIMED":
      if (!around.ownerAnswers) return "HELD";
      return record.started[value.n] === undefined ? "CLAIMED" : "RUNNING";
    case "CLOSED":
      return closedState(value, record);
    case "MOVED":
      return valueState(value.carry, record, around);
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
