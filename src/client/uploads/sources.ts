import type { Stats } from "node:fs";
import { basename, join, posix } from "node:path";

import { closedBitsOf } from "../../archive/entry.ts";
import { localAccessOf } from "../../archive/local-script.ts";
import { bytesText } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { Declared } from "../../core/output/declared-paths.ts";
import { modifiedAtOf } from "../../core/output/file-times.ts";
import { createUploadPaths } from "../../core/output/upload-path.ts";
import type { LeftOut } from "../../present/left-out.ts";
import type { Observer } from "../api/observer.ts";
import type { Upload } from "../blobs.ts";
import type { UploadFile } from "../multipart.ts";
import { reportLeftOut } from "./left-out.ts";
import {
  assertShellCanRead,
  lineEndingsWarning,
  type LocalScript,
  type SentScript,
} from "./line-endings.ts";
import {
  cannotUpload,
  type LocalFile,
  readUnchanged,
  seenOf,
  type TreeEntry,
  statOf,
} from "./local-file.ts";
import { readPart } from "./read-part.ts";
import { splitTrees } from "./split-tree.ts";

/** What the user asked to upload, checked and listed. */
export interface Sources {
  readonly files: readonly (UploadFile & LocalScript & { readonly stats: Stats })[];
  readonly trees: readonly (UploadFile & {
    readonly entries: readonly TreeEntry[];
    readonly time: number;
    /** The directory of `get` is in it, and was left out as a whole. */
    readonly lacksGet?: boolean;
    readonly leftOut: readonly LeftOut[];
  })[];
  readonly declared: Declared;
}

/** One blob to hash and send: a single file, or a part of a tree. */
export interface Content {
  readonly upload: Omit<Upload, "sha256">;
  readonly sizeBytes: number;
  /** Its files, by their path in the task's directory. */
  readonly files: ReadonlyMap<string, LocalFile>;
  /** With the state of the files, this determines the content. */
  readonly layout: string;
  read(start?: number): AsyncIterable<Uint8Array>;
}

export interface SourceOptions extends Observer {
  /** Leaves out what downloads wrote into this directory, as for that of `--get`. */
  readonly get?: string | undefined;
  /** Whether to leave out what Git ignores. By default, only in `.` and in a repository. */
  readonly gitignore?: boolean | undefined;
  /** Finds the paths that the task names, which decide what a directory's upload has. */
  readonly declared?: (() => Promise<Declared>) | undefined;
  /** The shell command that the files are for. */
  readonly command?: string | undefined;
  /** Is told what will be sent, and when its listing began, in Unix milliseconds. */
  readonly onScanned?: ((sources: Sources, startedAt: number) => void) | undefined;
}

/**
 * Checks every path before anything is sent.
 * @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE
 */
export async function readSources(
  given: readonly UploadFile[],
  { get, gitignore, declared: findDeclared, command, onNotice, onScanned }: SourceOptions = {},
): Promise<Sources> {
  const startedAt = Date.now();
  const paths = createUploadPaths();
  const files: Sources["files"][number][] = [];
  const trees: Sources["trees"][number][] = [];
  const replaced = new Set(given.map(({ destination }) => destination));
  const declared = await declaredFor(given, findDeclared);
  for (const source of given) {
    const { path, destination } = source;
    const stats = statOf(path);
    if (stats.isFile()) {
      const name = paths.add(destination === "." ? basename(path) : destination);
      const { isExecutable } = localAccessOf(path, stats.mode);
      files.push({ ...source, destination: name, stats, isExecutable });
      continue;
    }
    if (!stats.isDirectory()) throw cannotUpload(path, "it is not a regular file");
    paths.addTree(destination);
    if (trees.some((tree) => tree.destination === destination)) throw sameDestination(destination);
    const { scanTree } = await import("./scan-tree.ts");
    const { earlierResults, otherResults } = await import("./earlier-results.ts");
    const options = { isAtTop: destination === ".", ...earlierResults(path, get), gitignore };
    const { entries, skipped, leftOut } = scanTree(path, {
      ...options,
      destination,
      replaced,
      declared,
      onNotice,
    });
    for (const line of skipped) onNotice?.({ kind: "skipped", message: `not sending ${line}.` });
    const message = onNotice && otherResults(path, entries, get);
    if (message !== undefined) onNotice?.({ kind: "warning", message });
    // The task's own directory keeps its mode.
    const closedBits = options.isAtTop ? 0 : closedBitsOf(stats.mode);
    const root = { kind: "directory", path: ".", closedBits } as const;
    trees.push({
      ...source,
      entries: closedBits === 0 ? entries : [root, ...entries],
      time: modifiedAtOf(stats),
      lacksGet: options.results !== undefined,
      leftOut,
    });
  }
  reportLeftOut({ files, trees }, { gitignore, onNotice });
  const sources = { files, trees, declared };
  checkLineEndings(sources, { command, onNotice });
  onScanned?.(sources, startedAt);
  return sources;
}

/** Finding them may take a request, which single files do not need. */
async function declaredFor(given: readonly UploadFile[], find: SourceOptions["declared"]) {
  const hasTree = given.some(({ path }) => statOf(path).isDirectory());
  return find && hasTree ? find() : { patterns: [], dataPaths: [] };
}

function checkLineEndings({ files, trees }: Sources, { command, onNotice }: SourceOptions): void {
  const scripts = [...files, ...trees.flatMap(filesIn)];
  if (command !== undefined) assertShellCanRead(scripts, command);
  if (onNotice === undefined) return;
  const message = lineEndingsWarning(scripts);
  if (message !== undefined) onNotice({ kind: "warning", message });
}

function filesIn({ entries, destination }: Sources["trees"][number]): readonly SentScript[] {
  return entries.flatMap((entry) =>
    entry.kind === "file" && entry.local
      ? {
          path: entry.local.path,
          destination: posix.join(destination, entry.path),
          isExecutable: entry.isExecutable,
        }
      : [],
  );
}

/**
 * Divides the sources into blobs of at most `bytesMax`. A later upload overrides an earlier one, so
 * outer trees come first and single files last.
 * @throws UPLOAD_TOO_LARGE
 */
export function contentsOf({ files, trees }: Sources, bytesMax: number): readonly Content[] {
  // Each tree also has a list of times.
  const partsMax = limits.sourceUploads - files.length - trees.length;
  const splits = splitTrees(outerFirst(trees), { bytesMax, partsMax });
  const parts = splits.flatMap(({ tree: { path, destination }, parts: own }) =>
    own.map(({ entries, sizeBytes }): Content => {
      if (sizeBytes > bytesMax) throw tooLarge(join(path, entries[0]?.path ?? ""), bytesMax);
      return { ...partOf(destination, entries), sizeBytes };
    }),
  );
  const singles = files.map(({ path, destination, stats, isExecutable, isUndated }): Content => {
    if (stats.size > bytesMax) throw tooLarge(path, bytesMax);
    const upload = {
      path: destination,
      ...(isExecutable && { executable: true }),
      ...(closedBitsOf(stats.mode) !== 0 && { private: true }),
      ...(!isUndated && { modifiedAt: modifiedAtOf(stats) }),
    };
    const seen = seenOf(stats);
    const read = (start?: number) => readUnchanged(path, seen, start);
    return {
      upload,
      sizeBytes: seen.size,
      files: new Map([[destination, { path, seen }]]),
      layout: "file",
      read,
    };
  });
  const contents = [...parts, ...singles];
  if (contents.length > limits.uploadFilesMax) throw tooMany(contents.length, bytesMax);
  return contents;
}

function partOf(path: string, entries: readonly TreeEntry[]): Omit<Content, "sizeBytes"> {
  const isPrivate = entries.some((entry) => "closedBits" in entry && entry.closedBits !== 0);
  const prefix = path === "." ? "" : posix.join(path, "/");
  const files = new Map<string, LocalFile>();
  for (const entry of entries) if (entry.local) files.set(prefix + entry.path, entry.local);
  // JSON leaves out `read` as well.
  const headers = entries.map((entry) => ({ ...entry, local: undefined, time: undefined }));
  return {
    upload: { path, unpack: true, ...(isPrivate && { private: true }) },
    files,
    layout: `tar ${JSON.stringify(headers)}`,
    read: (start) => readPart(entries, start),
  };
}

/** The order in which trees are uploaded, so that an inner one overrides the one around it. */
export function outerFirst(trees: Sources["trees"]): Sources["trees"] {
  return trees.toSorted((a, b) => depthOf(a) - depthOf(b));
}

function depthOf({ destination }: UploadFile): number {
  return destination === "." ? 0 : destination.split("/").length;
}

function sameDestination(destination: string): BlanketError {
  const message = `two directories would be uploaded as ${destination}; give one another name with -f PATH:DEST.`;
  return new BlanketError("UPLOAD_INVALID", message, { name: destination });
}

function tooLarge(path: string, bytesMax: number): BlanketError {
  const message = `the file ${path} does not fit in the node's upload limit of ${bytesText(bytesMax)}; raise upload_bytes_max, or have the task download the file.`;
  return new BlanketError("UPLOAD_TOO_LARGE", message, { path, bytesMax });
}

function tooMany(count: number, bytesMax: number): BlanketError {
  const filesMax = limits.uploadFilesMax;
  const message = `this needs ${count} uploads of up to ${bytesText(bytesMax)}, but a task is limited to ${filesMax}; pass a directory instead of its files, or raise upload_bytes_max.`;
  return new BlanketError("UPLOAD_TOO_LARGE", message, { filesMax });
}
