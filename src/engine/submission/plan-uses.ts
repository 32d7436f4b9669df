// What a submission does for the steps that have `uses`.

import { BlanketError } from "../../core/errors.ts";
import { requireFiles } from "../../core/group/uses.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { mergedEnvironment } from "../../core/task-type/environment.ts";
import { placeholdersIn } from "../../core/task-type/step-controls.ts";
import type { Step, TaskType } from "../../core/task-type/task-type.ts";
import type { BlobDeps } from "../files/require-blob.ts";
import { readIndex } from "../files/run-files.ts";
import type { Run } from "./plan-step.ts";

/**
 * Paths with placeholders, and those of a nested run or a step with a `cwd`, are checked when
 * their step is due.
 * @throws FILE_UNKNOWN
 */
export async function assertUsedFiles(
  deps: BlobDeps,
  { type, submission, context }: Run,
  steps: readonly Step[],
  includes: readonly FileReference[],
): Promise<void> {
  const paths = steps.flatMap(fixedOf);
  if (paths.length === 0 || context.within?.length) return;
  const index = await readIndex(deps, [...includes, ...submission.files], paths);
  const variables = mergedEnvironment(type, submission.environment);
  for (const step of steps) {
    try {
      for (const path of fixedOf(step)) requireFiles(index, path, { variables });
    } catch (error) {
      throw inStep(error, type, step);
    }
  }
}

function fixedOf({ uses }: Step): readonly string[] {
  return (uses?.files ?? []).filter((path) => placeholdersIn(path).length === 0);
}

export function inStep(error: unknown, type: TaskType, { name, uses }: Step): unknown {
  if (!(error instanceof BlanketError)) return error;
  const isHidden = uses !== undefined && error.code === "VARIABLE_MISSING";
  const advice = isHidden ? " The step gets only the variables that its uses lists." : "";
  const message = `step ${name} of ${type.name}: ${error.message}${advice}`;
  return new BlanketError(error.code, message, { ...error.details, step: name });
}
