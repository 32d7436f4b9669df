import type { TaskRecord } from "../record/record.ts";
import type { Value, OpenValue } from "../register/value.ts";
import { type StartFacts, startBlocker } from "./start-blocker.ts";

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

/** A task that was cancelled, or never had to run, has not failed. */
export function hasFailed(state: TaskState): boolean {
  return state === "ERROR" || state === "TIMEDOUT" || state === "LOST";
}

/**
 * The state from the record alone, assuming that all nodes are reachable and all delays have
 * passed. It is exact for closed tasks, and is used in error messages about rejected changes.
 */
export function ownState(record: TaskRecord): TaskState {
  return taskState(record, { now: Infinity, time: () => Infinity });
}

/** The displayed state. It is derived from the decided value and never stored. */
export function taskState(record: TaskRecord, facts: StartFacts): TaskState {
  const { value } = record.decided;
  // An operator gave the task up. It shows as LOST until its voters decide the real outcome.
  if (record.forced && value.phase !== "CLOSED") return "LOST";
  return valueState(value, record, facts);
}

function valueState(value: Value, record: TaskRecord, facts: StartFacts): TaskState {
  switch (value.phase) {
    case "OPEN":
      return openState(value, record, facts);
    case "CLAIMED":
      if (facts.heldReason !== undefined) return "HELD";
      return record.started[value.n] === undefined ? "CLAIMED" : "RUNNING";
    case "CLOSED":
      return closedState(value, record);
    case "MOVED":
      return valueState(value.carry, record, facts);
  }
}

function openState(value: OpenValue, record: TaskRecord, facts: StartFacts): TaskState {
  const blocker = startBlocker({ ...record, decided: { ...record.decided, value } }, facts);
  if (blocker?.kind === "held") return "HELD";
  if (value.paused || facts.restraint === "paused") return "PAUSED";
  if (blocker?.kind === "blocked" || blocker?.kind === "cleanup") return "BLOCKED";
  if (blocker?.kind === "delayed") return "SCHEDULED";
  const isUnderWay = record.decided.spec.progress !== undefined && blocker?.kind !== "no-permit";
  return isUnderWay && facts.isIdle !== true ? "RUNNING" : "WAITING";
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

export function outcomeState(kind: keyof typeof outcomeStates): TaskState {
  return outcomeStates[kind];
}

const killedBy = "the command was killed by ";
const exitedWith = "the command exited with code ";
const impliedReasons: Readonly<Partial<Record<TaskState, string>>> = {
  ERROR: "it failed without an exit code",
  TIMEDOUT: "it ran longer than its timeout",
  STOPPED: "it was cancelled",
  EXPIRED: "it did not start before it expired",
  SKIPPED: "it was skipped",
  LOST: "its outcome is unknown",
};

/** The reason for an end that recorded none. Null for a success, or if the state is not final. */
export function impliedReason(
  state: TaskState,
  { exitCode, signal }: { readonly exitCode: number | null; readonly signal: string | null },
): string | null {
  if (state === "ERROR" && signal !== null) return killedBy + signal;
  if (state === "ERROR" && exitCode !== null) return `${exitedWith}${exitCode}`;
  return impliedReasons[state] ?? null;
}

/** For text that shows the state and the exit code: null if the reason only repeats them. */
export function statedReason({ reason }: { readonly reason: string | null }): string | null {
  if (reason === null || Object.values(impliedReasons).includes(reason)) return null;
  const withoutValue = reason.replace(/\S+$/, "");
  return withoutValue === killedBy || withoutValue === exitedWith ? null : reason;
}
