import { isFinal } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";

export type ActionName =
  | "edit"
  | "pause"
  | "resume"
  | "cancel"
  | "retry"
  | "retryGroup"
  | "runAgain"
  | "remove"
  | "forceCancel"
  | "forceRetry"
  | "forceRemove";

/** The actions that the node accepts for a task. `parent` is its group, if that is known. */
export function allowedActions(task: TaskView, parent?: TaskView): readonly ActionName[] {
  const names = actionsOfState(task);
  if (task.parent === null) return names;
  const canRetryGroup = parent !== undefined && actionsOfState(parent).includes("retry");
  return [
    ...names.filter((name) => !notForMembers.has(name)),
    ...(canRetryGroup && task.state !== "SUCCESS" ? (["retryGroup"] as const) : []),
  ];
}

const notForMembers = new Set<ActionName>(["retry", "remove", "forceRetry", "forceRemove"]);

function actionsOfState({ state, group }: TaskView): readonly ActionName[] {
  if (isFinal(state)) {
    // A group's retry reruns only what did not succeed.
    return group && state === "SUCCESS" ? ["runAgain", "remove"] : ["retry", "runAgain", "remove"];
  }
  if (state === "HELD") return ["cancel", "forceRetry", "forceCancel", "forceRemove"];
  if (state === "PAUSED") return ["resume", "edit", "cancel", "remove"];
  const hasStarted = group === null && (state === "CLAIMED" || state === "RUNNING");
  return hasStarted ? ["cancel", "runAgain", "remove"] : ["edit", "pause", "cancel", "remove"];
}
