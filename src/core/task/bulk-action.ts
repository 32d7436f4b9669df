import { isFinal, taskStates, type TaskState } from "./state.ts";

/** What can be done to many tasks at once. */
export const bulkActions = ["cancel", "remove", "retry", "pause", "resume"] as const;
/** A member of {@link bulkActions}. */
export type BulkAction = (typeof bulkActions)[number];

/** The states in which a task is meant where none are named: those that the action is for. */
export const actionStates: Readonly<Record<BulkAction, readonly TaskState[]>> = {
  cancel: taskStates.filter((state) => !isFinal(state)),
  remove: taskStates,
  retry: ["ERROR", "TIMEDOUT", "STOPPED", "LOST"],
  pause: ["SCHEDULED", "BLOCKED", "WAITING"],
  resume: ["PAUSED"],
};
