import { causeOf } from "../../core/task/cause-of.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { backslashHint, missingFilesHint, unsentFileHint } from "./missing-files.ts";
import { findOwnProgram, ownProgramHint } from "./own-program.ts";
import { shortId } from "./short-id.ts";

/**
 * The next step after a failure whose cause is known, without a full stop. `canRunHere` says that a
 * node has the caller's directory.
 */
export function failureHint(task: TaskView, canRunHere = false): string | undefined {
  if (task.private) return undefined;
  const own = findOwnProgram(task);
  return (
    memoryHint(task) ??
    (own && ownProgramHint(task, own, canRunHere)) ??
    backslashHint(task) ??
    missingFilesHint(task) ??
    unsentFileHint(task)
  );
}

/** A member is retried with its group. */
export function memoryHint(task: TaskView): string | undefined {
  if (task.state !== "ERROR" || causeOf(task) !== "out-of-memory") return undefined;
  if (task.interactive) return "To give it more memory, run it again with a larger --memory";
  return `To give it more memory, run \`blanket retry ${shortId(task.parent ?? task.id)} --memory SIZE\``;
}
