import { findJobScript } from "../../client/uploads/job-script.ts";
import { readUploads } from "../../client/uploads/upload-word.ts";
import { jobScriptVariable } from "../../core/driver/batch.ts";
import { assertSameDirectives } from "../../core/job-script/apply.ts";
import { readJobScript } from "../../core/job-script/read.ts";
import type { TaskView } from "../../core/task/task-view.ts";

/** For an edit or a retry. `words` are the values of `-f`. @throws FIELD_INVALID */
export function assertUploadKeepsDirectives(
  { defaultEnv, driver }: Pick<TaskView, "defaultEnv" | "driver">,
  changes: Readonly<Record<string, unknown>> | undefined,
  words: readonly string[],
): void {
  const { DEFAULT_COMMAND: command, [jobScriptVariable]: mark } = { ...defaultEnv, ...changes };
  const text = typeof command === "string" && findJobScript(command, readUploads(words), undefined);
  const script = text ? readJobScript(text, driver ?? undefined) : undefined;
  if (script !== undefined) assertSameDirectives(String(mark), script);
}
