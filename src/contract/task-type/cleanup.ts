import type { TaskType, TypeProblem } from "../../core/task-type/task-type.ts";
import { readCommand } from "./command.ts";
import { type TaskTypeDocument, typeDefaults } from "./schema.ts";
import { checkExposure } from "./secrets.ts";
import { readDuration, type Settings } from "./settings.ts";

/** Reads the `[cleanup]` table of a type or a step, whose other keys are `settings`. */
export function readCleanup(
  table: TaskTypeDocument["cleanup"],
  settings: Settings,
  report: (problem: TypeProblem) => void,
): Pick<TaskType, "cleanup"> {
  if (table === undefined) return {};
  const note = (key: string, message: string): void => report({ key, message });
  const { cleanupTimeoutMs } = typeDefaults;
  const timeoutMs = readDuration("cleanup.timeout", table.timeout, cleanupTimeoutMs, note);
  const reading = readCommand(table.command, settings, "cleanup.command");
  if (reading.kind === "problems") {
    for (const problem of reading.problems) report(problem);
    return {};
  }
  const { command } = reading;
  checkExposure(settings.secrets, command, (_key, message) => note("cleanup.command", message));
  return { cleanup: { command, timeoutMs, fromCheckpoint: table.from_checkpoint ?? false } };
}
