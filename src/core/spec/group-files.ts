// The paths that a group reserves among a task's files.

import { BlanketError } from "../errors.ts";
import { shownName } from "../file-name.ts";
import { limits } from "../limits.ts";
import { type FileReference, type ListedUpload, listedUploads } from "./file-reference.ts";
import { isGroup } from "./kinds.ts";
import type { TaskSpec } from "./spec.ts";
import { isSubmittedType, isFilePart } from "./submitted-file.ts";

const ownDirectory = ".blanket/";
const planDirectory = `${ownDirectory}plans/`;

/** Where a group keeps its items among its files. */
export const itemsPath = `${ownDirectory}items`;

export function planPath(sha256: string): string {
  return planDirectory + sha256;
}

export function isPlanFile({ path }: Pick<FileReference, "path">): boolean {
  return path.startsWith(planDirectory);
}

/** Whether the file is one that a group keeps for itself, and not an upload for its members. */
export function isGroupFile(file: Pick<FileReference, "path">): boolean {
  return file.path === itemsPath || isPlanFile(file);
}

/**
 * Nodes trust these files: a plan says as whom a step runs, and items name stored content.
 * @throws FIELD_INVALID
 */
export function assertNoGroupFile(paths: readonly string[]): void {
  const reserved = paths.find((path) => isGroupFile({ path }));
  if (reserved === undefined) return;
  const message = `a group uses the path ${reserved} itself; upload the file under another name.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "array" });
}

/** The directory with the files of dependencies, and the one with the tables of their members. */
export const inputsDirectory = "inputs";
export const tablesDirectory = "blanket.inputs";

export function isInputFile({ path }: Pick<FileReference, "path">): boolean {
  return [inputsDirectory, tablesDirectory].includes(path.split("/", 1)[0] ?? "");
}

/**
 * After `--get .`, an uploaded directory has the outputs of the last run's dependencies. Those that
 * the new ones do not replace would pass for theirs. `providers` has the upload of each file.
 * @throws UPLOAD_INVALID
 */
export function assertNoStrayInputs(
  providers: ReadonlyMap<string, FileReference>,
  dependencies: readonly string[],
  restored: readonly string[] = [],
): void {
  for (const name of dependencies) {
    const prefix = `${inputsDirectory}/${name}/`;
    for (const [path, upload] of providers) {
      const isStray = path.startsWith(prefix) && !`${upload.path}/`.startsWith(prefix);
      if (!isStray || restored.includes(upload.sha256)) continue;
      const shown = shownName(path).slice(0, limits.omissionCharsMax);
      const message = `an uploaded directory has ${shown}, which is no output of the dependency ${name}; delete or move your ${prefix}, and submit the task again.`;
      throw new BlanketError("UPLOAD_INVALID", message, { path: shown });
    }
  }
}

/** An upload of a run, as opposed to its own files and the outputs of what it waited for. */
export function isRunFile({ type, after, member }: TaskSpec, file: FileReference): boolean {
  if (file.isEnvironment || (isSubmittedType(type) && isFilePart(file))) return false;
  return !isGroupFile(file) && !((after ?? member) !== undefined && isInputFile(file));
}

/** A task's files, without its sealed variables and those that a group keeps for itself. */
export function uploadsOf(spec: TaskSpec): readonly ListedUpload[] {
  return listedUploads(
    spec.files.filter((file) => !file.isEnvironment && !(isGroup(spec) && isGroupFile(file))),
  );
}
