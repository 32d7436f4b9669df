import type { NodeId } from "../ids.ts";
import type { GitState } from "./git-state.ts";

export type Slice = readonly [start: number, end: number];

/** An uploaded file: its path in the task's directory and a reference to its content. */
export type FileReference = {
  /** Relative, separated by `/`, and never contains `..`. Only a tree can have the path `.`. */
  readonly path: string;
  /** SHA-256 of the content in lower-case hexadecimal; also the blob's name. */
  readonly sha256: string;
  readonly sizeBytes: number;
  /**
   * The content is an uncompressed tar file to unpack at `path`. A tree consists of all such parts
   * with the same path. If two uploads provide the same file, the later one wins.
   */
  readonly unpack?: true;
  readonly executable?: true;
  /**
   * Only its owner may read the file. A tar file has its own modes, and this says that some are.
   */
  readonly private?: true;
  /** The modification time of a single file, in Unix milliseconds. */
  readonly modifiedAt?: number;
  /** The content is the list of modification times for the earlier parts of the tree at `path`. */
  readonly isTimes?: true;
  /** Where the upload came from. A tree has it on its list of times, or else on one part. */
  readonly git?: GitState;
  /** The content is a list of further references, which take this one's place. */
  readonly isList?: true;
  /** Only the entries of the tar file between these two byte offsets are fetched and unpacked. */
  readonly slice?: Slice;
  /** Sealed variables. They are in no view, and are never placed in a directory. */
  readonly isEnvironment?: true;
  /** With `isEnvironment`: the upload has only this secret, and not the caller's environment. */
  readonly secret?: string;
  /** With `isEnvironment`: the caller's directory, which no other copy may replace. */
  readonly directory?: LocalDirectory;
  /** Set by a node on the text of a submitted file. It is in no view. */
  readonly author?: FileAuthor;
};

/** Whose rights a submitted file has, whoever retries or schedules it later. */
export type FileAuthor = {
  readonly owner: string;
  readonly isAdmin?: true;
  readonly maxPriority?: number;
};

export type LocalDirectory = { readonly path: string; readonly node: NodeId; readonly id: string };

/** An upload as REST has it: a part of a tree names the list of times, which is not a file. */
export type ListedUpload = Omit<FileReference, "isTimes" | "author"> & { readonly times?: string };

export function listedUploads(files: readonly FileReference[]): readonly ListedUpload[] {
  if (!files.some(({ isTimes, author }) => isTimes ?? author)) return files;
  const lists = new Map(files.flatMap((file) => (file.isTimes ? [[file.path, file]] : [])));
  const listed = files.filter(({ isTimes }) => !isTimes);
  return listed.map(({ author: _author, ...file }, at) => {
    const list = file.unpack && lists.get(file.path);
    if (list === undefined) return file;
    const git = listed[at + 1]?.path === file.path ? undefined : list.git;
    return Object.assign(file, { times: list.sha256 }, git && { git });
  });
}

export function hasTimes(files: readonly FileReference[]): boolean {
  return files.some(({ isTimes, modifiedAt }) => isTimes ?? modifiedAt !== undefined);
}

/** For comparisons: files that were only touched or committed are the same files. */
export function undated(files: readonly FileReference[]): readonly FileReference[] {
  return files.flatMap(({ modifiedAt: _time, git: _git, ...file }) => (file.isTimes ? [] : file));
}

interface WithFiles {
  readonly files: readonly FileReference[];
}

/** The environment of `run --here --detach`. */
export function sealedEnvironmentOf({ files }: WithFiles): FileReference | undefined {
  return files.find(({ isEnvironment, secret }) => isEnvironment && secret === undefined);
}

/** Each secret has an upload of its own, so that an edit can replace it without reading others. */
export function secretUploadsOf({ files }: WithFiles): readonly FileReference[] {
  return files.filter(({ secret }) => secret !== undefined);
}

export function secretNamesOf({ files }: WithFiles): readonly string[] {
  return files.flatMap(({ secret }) => secret ?? []);
}

/** The field of a view, which is absent without secrets. */
export function secretNamesField(task: WithFiles): { readonly secretNames?: readonly string[] } {
  const secretNames = secretNamesOf(task).toSorted();
  return secretNames.length === 0 ? {} : { secretNames };
}

/** The content type that makes a multipart file executable. No tool guesses it from a file. */
export const executableType = "application/x.blanket-executable";

// A blob that lists uploads, for tasks that have more than a spec can hold: JSON Lines.

export function formatFileList(files: readonly FileReference[]): string {
  return files.map((file) => `${JSON.stringify(file)}\n`).join("");
}

/** Only nodes write lists, and a blob's hash protects it, so the entries are not validated. */
export function parseFileList(text: string): readonly FileReference[] {
  return text
    .split("\n")
    .flatMap((line) => (line === "" ? [] : (JSON.parse(line) as FileReference)));
}
