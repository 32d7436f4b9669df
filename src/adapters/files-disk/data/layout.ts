// A tree's files in `datasets/FOLDER/`:
//
//   DIGEST/              the version's files
//   DIGEST.manifest      compressed; its time is that of the tree's last use
//   DIGEST.checked       empty; a file that was written after its time may have changed
//   DIGEST.whole         empty; exists while the tree is whole
//   SHA256.part          the start of a large file

import { createHash } from "node:crypto";
import { createReadStream, lstatSync, type PathLike, type Stats } from "node:fs";

import { bytesOf } from "../../../archive/name-bytes.ts";
import type { DataFile, Manifest } from "../../../core/data/manifest.ts";
import { isAbsence } from "../fault.ts";

export const directoryMode = 0o555;

/** A file up to this size is read and written in one call. */
export const chunkBytes = 1024 * 1024;

export function modeOf({ isExecutable }: DataFile): number {
  return isExecutable ? 0o555 : 0o444;
}

/** `top` is the directory of a tree, and `path` is "" or one of its manifest. */
export function pathIn(top: string, path: string): PathLike {
  const joined = path === "" ? top : `${top}/${path}`;
  return path.includes("\0") ? bytesOf(joined) : joined;
}

export function statOf(path: PathLike): Stats | undefined {
  try {
    return lstatSync(path, { throwIfNoEntry: false });
  } catch (error) {
    if (!isAbsence(error)) throw error;
    return undefined;
  }
}

/** Unix milliseconds; 0 if the tree has never been whole. */
export function checkedAt(top: string): number {
  return statOf(`${top}.checked`)?.mtimeMs ?? 0;
}

/** Reads the file only if it was written after `trustedUntil`. */
export async function isIntact(
  path: PathLike,
  found: Stats | undefined,
  file: DataFile,
  trustedUntil: number,
): Promise<boolean> {
  if (!found?.isFile() || found.size !== file.sizeBytes) return false;
  if (found.mtimeMs <= trustedUntil) return true;
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path, { highWaterMark: chunkBytes }))
    hash.update(chunk as Buffer);
  return hash.digest("hex") === file.sha256;
}

/** The directory that has the path, or "" for the top. An empty directory's entry gives itself. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

/** All directories of a tree, each after its parent. */
export async function directoriesOf(
  manifest: Manifest,
  pace: () => Promise<void> | undefined,
): Promise<ReadonlySet<string>> {
  const directories = new Set([""]);
  function add(directory: string): void {
    if (directories.has(directory)) return;
    add(parentOf(directory));
    directories.add(directory);
  }
  for (let index = 0; index < manifest.length; index += 1) {
    add(parentOf(manifest.at(index).path));
    await pace();
  }
  return directories;
}
