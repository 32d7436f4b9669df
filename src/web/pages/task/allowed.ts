import { isSubmittedType } from "../../../core/spec/submitted-file.ts";
import { isFinal } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";

export type ActionName =
  | "edit"
  | "pause"
  | "resume"
  | "cancel"
  | "retry"
  | "retryFresh"
  | "retryGroup"
  | "runAgain"
  | "remove"
  | "forceCancel"
  | "forceRetry"
  | "forceRemove";

/** The actions that the node accepts for a task. `parent` is its group, if that is known. */
export function allowedActions(task: TaskView, parent?: TaskView): readonly ActionName[] {
  // The form submits only stored types.
  const names = actionsOfState(task).filter(
    (name) => name !== "runAgain" || !isSubmittedType(task.type),
  );
  if (task.interactive) return names.filter((name) => !needTerminal.has(name));
  if (task.parent === null) return names;
  const canRetryGroup = parent !== undefined && actionsOfState(parent).includes("retry");
  return [
    ...names.filter((name) => !notForMembers.has(name)),
    ...(canRetryGroup && task.state !== "SUCCESS" ? (["retryGroup"] as const) : []),
  ];
}

/** The browser cannot be the client of an interactive task's copy. */
const needTerminal = new Set<ActionName>(["retry", "retryFresh", "forceRetry", "runAgain"]);

const notForMembers = new Set<ActionName>([
  "retry",
  "retryFresh",
  "remove",
  "forceRetry",
  "forceRemove",
]);

function actionsOfState({ state, group, checkpoint }: TaskView): readonly ActionName[] {
  if (isFinal(state)) {
    // A group's retry reruns only what did not succeed.
    if (state === "SUCCESS")
      return group ? ["runAgain", "remove"] : ["retry", "runAgain", "remove"];
    // A group does not tell whether its members have checkpoints.
    const fresh = group || checkpoint !== null ? (["retryFresh"] as const) : [];
    return ["retry", ...fresh, "runAgain", "remove"];
  }
  if (state === "HELD") return ["cancel", "forceRetry", "forceCancel", "forceRemove"];
  if (state === "PAUSED") return ["resume", "edit", "cancel", "remove"];
  const hasStarted = group === null && (state === "CLAIMED" || state === "RUNNING");
  return hasStarted
    ? ["edit", "cancel", "runAgain", "remove"]
    : ["edit", "pause", "cancel", "remove"];
}
