import { closeSync, fstatSync, openSync, readSync, statSync, type Stats } from "node:fs";

import type { ArchiveEntry } from "../../archive/entry.ts";
import { freeBuffers } from "../../archive/free-buffers.ts";
import { bytesOf } from "../../archive/name-bytes.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";

const chunkBytes = 256 * 1024;

/** The state of a file when it was first seen. */
export type Seen = Pick<Stats, "size" | "mtimeMs" | "ctimeMs" | "ino" | "dev">;

export interface LocalFile {
  readonly path: string;
  readonly seen: Seen;
}

/** An entry of a directory to upload. A file says where it is. */
export type TreeEntry = ArchiveEntry & {
  readonly local?: LocalFile;
  /** Its modification time. As `modifiedAt`, it would become part of the content. */
  readonly time?: number;
};

/** A copy, so that the whole `Stats` is not kept for each file of a tree. */
export function seenOf({ size, mtimeMs, ctimeMs, ino, dev }: Stats): Seen {
  return { size, mtimeMs, ctimeMs, ino, dev };
}

/**
 * Reads exactly up to `seen.size`. The last chunk is held back until the file is known to be
 * unchanged, so a node never receives a complete copy of a changed file. The calls block, which is
 * several times as fast for small files.
 * @throws UPLOAD_INVALID if the file is unreadable or has changed since it was seen
 */
export async function* readUnchanged(
  path: string,
  seen: Seen,
  start = 0,
): AsyncGenerator<Uint8Array> {
  let file: number | undefined;
  try {
    file = openSync(bytesOf(path), "r");
    let position = start;
    do {
      const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, seen.size - position + 1));
      const bytesRead = readChecked(file, { path, seen }, buffer, position);
      position += bytesRead;
      freeBuffers(buffer);
      yield buffer.subarray(0, bytesRead);
    } while (position < seen.size);
  } catch (error) {
    throw readFault(path, error);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Like `readUnchanged`, for a whole file. `target` must have room for one byte more. */
export function readUnchangedInto(local: LocalFile, target: Uint8Array, at: number): void {
  const { path, seen } = local;
  let file: number | undefined;
  try {
    file = openSync(bytesOf(path), "r");
    for (let position = 0; position < seen.size;) {
      const rest = target.subarray(at + position, at + seen.size + 1);
      position += readChecked(file, local, rest, position);
    }
  } catch (error) {
    throw readFault(path, error);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Asking for one byte too many reveals files that report a wrong size, as those in /proc do. */
function readChecked(file: number, local: LocalFile, into: Uint8Array, position: number): number {
  const { path, seen } = local;
  const left = seen.size - position;
  const bytesRead = readSync(file, into, 0, into.length, position);
  if (bytesRead > left || (bytesRead === 0 && left > 0)) throw changed(path);
  if (bytesRead === left) {
    const { size, mtimeMs } = fstatSync(file);
    if (size !== seen.size || mtimeMs !== seen.mtimeMs) throw changed(path);
  }
  return bytesRead;
}

function readFault(path: string, error: unknown): BlanketError {
  return error instanceof BlanketError ? error : cannotUpload(path, whyUnreadable(error));
}

export function statOf(path: string): Stats {
  try {
    return statSync(path);
  } catch (error) {
    throw cannotUpload(path, whyUnreadable(error));
  }
}

export function isExecutable({ mode }: Stats): boolean {
  return (mode & 0o100) !== 0;
}

export function whyUnreadable(error: unknown): string {
  const code = errnoOf(error, "error");
  if (code === "ENOENT") return "no such file";
  return code === "EACCES" ? "permission denied" : code;
}

export function cannotUpload(path: string, why: string): BlanketError {
  const message = `cannot upload ${shownName(path)} (${why}); pass a readable file or directory.`;
  return new BlanketError("UPLOAD_INVALID", message, { path });
}

export function changed(path: string): BlanketError {
  const message = `cannot upload ${shownName(path)} (it changed during the upload); try again when nothing writes to it.`;
  return new BlanketError("UPLOAD_INVALID", message, { path });
}

export type SentFile = LocalFile & { readonly upload: string };
