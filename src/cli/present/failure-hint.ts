import { causeOf } from "../../core/task/cause-of.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { backslashHint, missingFilesHint, unsentFileHint } from "./missing-files.ts";
import { ownProgramHint } from "./own-program.ts";
import { shortId } from "./short-id.ts";

/** The next step after a failure whose cause is known, without a full stop. */
export function failureHint(task: TaskView): string | undefined {
  if (task.private) return undefined;
  return (
    memoryHint(task) ??
    ownProgramHint(task) ??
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
