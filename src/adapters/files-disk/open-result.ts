import type { BigIntStats, Stats } from "node:fs";
import { open, realpath, type FileHandle } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";

import { nameOf } from "../../archive/name-bytes.ts";
import { BlanketError, errnoOf, orUndefined } from "../../core/errors.ts";
import { hasNul, isWithin, shownName } from "../../core/file-name.ts";
import { limits } from "../../core/limits.ts";
import type { DirectoryEntry } from "../../core/task/results.ts";
import type { ResultFile, ResultNode } from "../../ports/files.ts";
import { diskFault, isAbsence } from "./fault.ts";
import { isForeign } from "./other-user.ts";
import {
  asOwner,
  atEntry,
  linkTarget,
  lstatBelow,
  namesBelow,
  procPath,
  resolveForeign,
} from "./owner-access.ts";
import { createTaskTree, openFlags, type TaskTree } from "./task-tree.ts";

const chunkBytes = 256 * 1024;

/**
 * Opens `path` under `directory`, following only links that stay inside it. The path is resolved
 * first and the opened file is checked again, because a task can replace any directory, including
 * its own, with a link at any time.
 * @throws FILE_UNKNOWN if it exists but cannot be read
 */
export async function openResult(directory: string, path: string): Promise<ResultNode | undefined> {
  if (hasNul(path) || path.startsWith("/") || path.split("/").includes("..")) return undefined;
  try {
    const root = join(await realpath(dirname(directory)), basename(directory));
    const target = await resolved(root, join(root, path));
    if (!isWithin(target, root)) return undefined;
    const handle = await openBelow(root, target);
    try {
      return isStillWithin(root, handle) ? await describe(root, target, handle) : undefined;
    } finally {
      await handle.close();
    }
  } catch (error) {
    if (errnoOf(error) === "EACCES") throw denied(path, error);
    if (isAbsence(error)) return undefined;
    throw diskFault(error, directory);
  }
}

/** Like `openResult`, for an entry that a walk has found. A small file is read at once. */
export async function openVisited(tree: TaskTree, path: string): Promise<ResultNode | undefined> {
  const small = tree.readSmall(path);
  if (small === undefined) return tree.open?.(path) ?? openResult(tree.root, path);
  const { found, content } = small;
  const read = (start = 0) => oneChunk(content.subarray(start));
  return { kind: "file", sizeBytes: found.size, modifiedAt: Math.trunc(found.mtimeMs), read };
}

/** Most tasks leave an empty log, and opening it would cost as much as reading the other. */
export function emptyFile(found: Stats): ResultFile {
  return { kind: "file", sizeBytes: 0, modifiedAt: Math.trunc(found.mtimeMs), read: noBytes };
}

async function* noBytes(): AsyncGenerator<Uint8Array> {}

/** Not a closure, because V8 creates a prototype for each generator function. */
async function* oneChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

function denied(path: string, cause: unknown): BlanketError {
  const shown = shownName(path) || ".";
  return new BlanketError(
    "FILE_UNKNOWN",
    `the node's user has no permission to read ${shown}; change its owner or mode on the node.`,
    { path: shown, errno: "EACCES" },
    cause,
  );
}

async function resolved(root: string, path: string): Promise<string> {
  if (isForeign(root)) return resolveForeign(root, path);
  return nameOf(await asOwner(root, path, (bytes) => realpath(bytes, "buffer")));
}

function openBelow(root: string, path: string): Promise<FileHandle> {
  return atEntry(root, path, (bytes) => open(bytes, openFlags));
}

/** Without /proc, the check made before opening has to suffice. */
function isStillWithin(root: string, handle: FileHandle): boolean {
  const target = orUndefined(() => linkTarget(procPath(handle)));
  return target === undefined || isWithin(target, root);
}

async function describe(
  root: string,
  target: string,
  handle: FileHandle,
): Promise<ResultNode | undefined> {
  const found = await handle.stat({ bigint: true });
  if (found.isDirectory()) return await listing(root, target);
  if (!found.isFile()) return undefined;
  const sizeBytes = Number(found.size);
  const modifiedAt = Number(found.mtimeMs);
  const read = (start = 0) => readFrom({ root, target, found }, start, sizeBytes);
  return { kind: "file", sizeBytes, modifiedAt, read };
}

interface Opened {
  readonly root: string;
  readonly target: string;
  readonly found: BigIntStats;
}

/**
 * Reopens the file, so that an unread `ResultNode` holds no descriptor, and verifies that it is
 * still the same file.
 */
async function* readFrom(
  { root, target, found }: Opened,
  start: number,
  end: number,
): AsyncGenerator<Uint8Array> {
  const handle = await openBelow(root, target).catch((error: unknown) => {
    throw changed(target, error);
  });
  try {
    const now = await handle.stat({ bigint: true });
    const isSame = now.ino === found.ino && now.dev === found.dev;
    if (!isSame || !isStillWithin(root, handle)) throw changed(target);
    for (let offset = start; offset < end;) {
      const buffer = new Uint8Array(Math.min(chunkBytes, end - offset));
      const { bytesRead } = await handle.read(buffer, 0, buffer.length, offset);
      if (bytesRead === 0) throw changed(target);
      offset += bytesRead;
      yield bytesRead === buffer.length ? buffer : buffer.subarray(0, bytesRead);
    }
  } catch (error) {
    throw diskFault(error, target);
  } finally {
    await handle.close();
  }
}

function changed(path: string, cause?: unknown): BlanketError {
  return new BlanketError(
    "FILE_UNKNOWN",
    `${shownName(path)} changed while it was being read; request it again.`,
    { path: shownName(path) },
    cause,
  );
}

async function listing(root: string, directory: string): Promise<ResultNode> {
  const names: string[] = [];
  let isCut = false;
  for await (const name of namesBelow(root, directory)) {
    isCut = names.length >= limits.resultEntriesMax;
    if (isCut) break;
    names.push(name);
  }
  names.sort();
  const entries: DirectoryEntry[] = [];
  const tree = createTaskTree(root);
  const prefix = relative(root, directory);
  for (const name of names) {
    const entry = await entryAt(tree, join(prefix, name), name);
    if (entry !== undefined) entries.push(entry);
  }
  return { kind: "directory", entries, ...(isCut ? { isCut } : {}) };
}

/** Returns undefined for entries that `openResult` would refuse. */
async function entryAt(
  tree: TaskTree,
  path: string,
  name: string,
): Promise<DirectoryEntry | undefined> {
  const { root } = tree;
  try {
    const own = await tree.lstat(path);
    const found = own.isSymbolicLink() ? await behindLink(root, join(root, path)) : own;
    const kind = kindOf(found);
    if (found === undefined || kind === undefined) return undefined;
    const sizeBytes = kind === "file" ? found.size : 0;
    return { name, kind, sizeBytes, modifiedAt: Math.trunc(found.mtimeMs) };
  } catch (error) {
    if (isAbsence(error)) return undefined;
    throw error;
  }
}

async function behindLink(root: string, path: string): Promise<Stats | undefined> {
  const target = await resolved(root, path);
  return isWithin(target, root) ? await lstatBelow(root, target) : undefined;
}

function kindOf(found: Stats | undefined): DirectoryEntry["kind"] | undefined {
  if (found?.isFile() === true) return "file";
  return found?.isDirectory() === true ? "directory" : undefined;
}
