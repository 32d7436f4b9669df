import { BlanketError } from "../errors.ts";
import { isFinal, taskStates, type TaskState } from "./state.ts";

export const bulkActions = ["cancel", "remove", "retry", "pause", "resume"] as const;
export type BulkAction = (typeof bulkActions)[number];

/** The states that each action applies to when the request names none. */
export const actionStates: Readonly<Record<BulkAction, readonly TaskState[]>> = {
  cancel: taskStates.filter((state) => !isFinal(state)),
  remove: taskStates,
  retry: ["ERROR", "TIMEDOUT", "STOPPED", "LOST"],
  pause: ["SCHEDULED", "BLOCKED", "WAITING"],
  resume: ["PAUSED"],
};

/** A task that is still waiting or running is not old, however long ago it was submitted. */
export function defaultStates(action: BulkAction, hasUntil: boolean): readonly TaskState[] {
  return action === "remove" && hasUntil ? taskStates.filter(isFinal) : actionStates[action];
}

/**
 * Splits tasks into the two batches in which to change them. Stopping a running task frees its
 * slot, which would start a waiting task that is about to be cancelled too.
 */
export function startedLast<T extends { readonly state?: TaskState }>(tasks: readonly T[]): T[][] {
  const isStarted = ({ state }: T): boolean => state === "CLAIMED" || state === "RUNNING";
  return [tasks.filter((task) => !isStarted(task)), tasks.filter(isStarted)];
}

/**
 * Whether a cancel failed only because the task is SKIPPED. Cancelling several tasks can skip a
 * dependent among them before its own turn, and that is the result that the user asked for.
 */
export function isSkippedError(error: unknown): boolean {
  const isIllegal = error instanceof BlanketError && error.code === "TRANSITION_ILLEGAL";
  return isIllegal && error.details["state"] === "SKIPPED";
}
