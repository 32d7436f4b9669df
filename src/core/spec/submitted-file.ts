// A submitted file is a task type that belongs to one task.
// @see docs/decisions/0030-submitted-files.md

import { type FileReference, type FileAuthor, undated } from "./file-reference.ts";
import { isTypeName } from "./type-name.ts";

/** The upload with the file's TOML text. */
export const submittedFilePath = ".blanket/type.toml";

/** An upload below this directory is an included file. The rest of its path is the destination. */
export const submittedIncludesDirectory = ".blanket/includes";

const prefix = "./";
const suffix = ".toml";

/** The `type` of a task from the file `STEM.toml`. No stored type can have this name. */
export function submittedTypeName(stem: string): string {
  return prefix + stem + suffix;
}

export function stemOf(type: string): string {
  return type.slice(prefix.length, -suffix.length);
}

export function isSubmittedType(type: string): boolean {
  return type.startsWith(prefix) && type.endsWith(suffix) && isTypeName(stemOf(type));
}

/** A spec, a submission or a schedule's task. */
export interface TaskFiles {
  readonly type: string;
  readonly files: readonly FileReference[];
}

/** Whether an upload is the file's text, or holds included files. */
export function isFilePart({ path }: Pick<FileReference, "path">): boolean {
  return path === submittedFilePath || `${path}/`.startsWith(`${submittedIncludesDirectory}/`);
}

/** The first one counts, because an array's item or a checkpoint can add any path after it. */
export function submittedFileOf({ type, files }: TaskFiles): FileReference | undefined {
  if (!isSubmittedType(type)) return undefined;
  return files.find(
    ({ path, unpack, isTimes }) => path === submittedFilePath && !unpack && !isTimes,
  );
}

/** With a stored type, the two paths are ordinary uploads. */
export function withoutFileParts({ type, files }: TaskFiles): readonly FileReference[] {
  return isSubmittedType(type) ? files.filter((file) => !isFilePart(file)) : files;
}

/** The included files, at their paths in the task's directory. */
export function includesOf({ files }: TaskFiles): readonly FileReference[] {
  return undated(files).flatMap((file) => {
    if (!isFilePart(file) || file.path === submittedFilePath) return [];
    return { ...file, path: file.path.slice(submittedIncludesDirectory.length + 1) || "." };
  });
}

/** A file that came through no caller, such as one from a queue plug-in, has no admin's rights. */
export function authorOf(task: TaskFiles): FileAuthor {
  return submittedFileOf(task)?.author ?? { owner: "" };
}

export function versionOfFile(sha256: string): string {
  return `submitted:${sha256}`;
}

/** The version to look up. That of a file comes from the task's own upload. */
export function typeVersionOf(
  task: TaskFiles & { readonly typeVersion?: string },
): string | undefined {
  const file = submittedFileOf(task);
  return file ? versionOfFile(file.sha256) : task.typeVersion;
}

/** Tasks with the same key count as one job. Two people's files of one name are unrelated. */
export function typeKeyOf(task: TaskFiles): string {
  return isSubmittedType(task.type) ? ownedName(task.type, authorOf(task)) : task.type;
}

export function ownedName(name: string, { owner }: FileAuthor): string {
  return `${name}@${owner}`;
}

/** A pool that is named after a file. No caller can name it. */
export function isPoolOfFile(pool: string): boolean {
  return pool.startsWith(prefix);
}

/** The type of `blanket run`. A file runs only where that does. */
export const runTypeName = "bash_task";

export const fileRequirements = `the type ${runTypeName}, accept_cluster_types = true and strict_environment = false`;

/** A file is code from the cluster, and could declare any variable for itself or a step's type. */
export function refusesFiles(settings: {
  readonly acceptClusterTypes?: boolean;
  readonly strictEnvironment?: boolean;
}): boolean {
  return settings.acceptClusterTypes === false || settings.strictEnvironment === true;
}

interface AnnouncedTypes {
  readonly types: Readonly<Record<string, string>>;
  readonly refusesFiles?: boolean;
}

/** Whether a node has announced that it can run tasks of this type. */
export function offersType(member: AnnouncedTypes | undefined, type: string): boolean {
  if (!isSubmittedType(type)) return member?.types[type] !== undefined;
  return !member?.refusesFiles && offersType(member, runTypeName);
}
