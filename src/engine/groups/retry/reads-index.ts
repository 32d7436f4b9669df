// A retry keeps a member that has moved only if nothing that it was sent names its index.
// @see docs/decisions/0027-members-by-item.md

import { jobSystemOf } from "../../../core/driver/batch.ts";
import { isInContainer } from "../../../core/driver/choice.ts";
import { BlanketError } from "../../../core/errors.ts";
import { hasIndexIn, isArchive } from "../../../core/group/names-index.ts";
import { limits } from "../../../core/limits.ts";
import type { FileReference } from "../../../core/spec/file-reference.ts";
import { isPlanFile, itemsPath } from "../../../core/spec/group-files.ts";
import type { TaskSpec } from "../../../core/spec/spec.ts";
import { submittedFileOf } from "../../../core/spec/submitted-file.ts";
import { expandLists } from "../../files/file-lists.ts";
import { requireBlob } from "../../files/require-blob.ts";
import { entriesOf, referencesTo } from "../../files/run-files.ts";
import { entryOfTask } from "../../files/submitted-files.ts";
import { storedIncludes } from "../../submission/pin-plan.ts";
import type { InputsDeps } from "../inputs.ts";
import type { StepOf } from "../member-rows.ts";
import { findUsedFiles } from "../used-files.ts";

type Files = readonly FileReference[];

/**
 * The plan says whether the step's keys, types and variables name the index, and this searches its
 * files. Anything that cannot be searched counts as reading it.
 */
export async function mayReadIndex(deps: InputsDeps, of: StepOf): Promise<boolean> {
  const { spec } = of.group.decided;
  // A job script gets the index under the names of its batch system.
  if (!of.step.ignoresIndex || jobSystemOf(spec.environment) !== undefined) return true;
  try {
    const included = await includedFiles(deps, spec, of.step.spec);
    if (included === undefined) return true;
    return await mayNameIndex(deps, [...included, ...(await sharedUploads(deps, of))]);
  } catch (error) {
    if (error instanceof BlanketError) return true;
    throw error;
  }
}

/** Those of a task and of its nested steps. Undefined if one may run code from elsewhere. */
async function includedFiles(
  deps: InputsDeps,
  group: TaskSpec,
  task: TaskSpec,
): Promise<Files | undefined> {
  if (task.cwd !== undefined || task.image !== undefined || isInContainer(task)) return undefined;
  // The group has the text of a submitted file, and the plans of nested runs.
  const { array: _gang, ...member } = { ...task, files: group.files };
  const entry = entryOfTask(deps.ports, member);
  if (entry === undefined) return undefined;
  // With `uses`, the plan has those of the step's type, and `uses` chooses among the workflow's.
  const files = task.usesOnly ? [...task.files] : [...(await storedIncludes(deps, entry))];
  for (const step of task.workflow ? await deps.plans.of(member) : []) {
    const nested = await includedFiles(deps, group, step.spec);
    if (nested === undefined) return undefined;
    files.push(...nested, ...(step.includes ?? []));
  }
  return files;
}

/** The files that every member gets. A list of lines counts, because a line may be a command. */
async function sharedUploads(deps: InputsDeps, of: StepOf): Promise<Files> {
  const used = await findUsedFiles(deps, of, undefined);
  if (used !== undefined) return referencesTo(used.index, used.filesFor());
  const { spec } = of.group.decided;
  const definition = submittedFileOf(spec);
  const uploads = spec.files.filter((file) =>
    file.path === itemsPath
      ? of.step.items?.kind === "file"
      : !file.isEnvironment && !isPlanFile(file) && file !== definition,
  );
  for (const list of uploads.filter(({ isList }) => isList))
    await requireBlob(deps, list, list.path);
  return expandLists(deps.ports, uploads);
}

/** A tree is an uncompressed tar file, so it is searched like any other. */
async function mayNameIndex(deps: InputsDeps, all: Files): Promise<boolean> {
  const files = all.filter(({ isTimes }) => !isTimes);
  const sizes = files.map(({ slice, sizeBytes }) => (slice ? slice[1] - slice[0] : sizeBytes));
  if (sizes.reduce((sum, size) => sum + size, 0) > limits.indexSearchBytesMax) return true;
  for (const file of files) {
    await requireBlob(deps, file, file.path);
    const entries = file.unpack ? await entriesOf(deps, file) : [file];
    if (entries.some(({ path }) => isArchive(path))) return true;
    if (await hasIndexIn(deps.ports.files.readBlob(file.sha256, file.slice))) return true;
  }
  return false;
}
