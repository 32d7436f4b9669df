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
