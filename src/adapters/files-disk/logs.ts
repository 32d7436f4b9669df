import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  read as readCallback,
  readSync,
  type Stats,
} from "node:fs";
import { open } from "node:fs/promises";
import { promisify } from "node:util";

import { limits } from "../../core/limits.ts";
import { logName } from "../../core/log/live.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { ProgressLine } from "../../ports/files.ts";
import { diskFault, isAbsence } from "./fault.ts";
import { placesOf } from "./live-files.ts";

const read = promisify(readCallback);

/** A task may put a link or a pipe in the place of its log: neither is followed or waited for. */
const openFlags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
const appendFlags =
  constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NOFOLLOW;
/** For so little, the trip to the thread pool costs several times as much as the read. */
const blockingBytesMax = 4 * 1024;
const none = new Uint8Array();

/** The last line of a progress file with its number, and some room. */
const progressBytesMax = limits.progressNoteBytesMax * 4 + 64;

/** The paths at which a log may be, in the order in which to try them. */
export function logPlaces(directory: string, stream: LogStream): readonly [string, string] {
  return placesOf(directory, logName(stream));
}

/**
 * The size of a log, or 0 if there is none. Synchronous, because followers ask often and the call
 * takes about 3 µs, against 40 through the thread pool.
 */
export function logSize(directory: string, stream: LogStream, hasEnded = false): number {
  const [live, ended] = logPlaces(directory, stream);
  if (hasEnded) return (fileAt(ended) ?? fileAt(live))?.size ?? 0;
  return (fileAt(live) ?? fileAt(ended))?.size ?? 0;
}

export function fileAt(path: string): Stats | undefined {
  try {
    const found = lstatSync(path, { throwIfNoEntry: false });
    return found?.isFile() === true ? found : undefined;
  } catch (error) {
    if (isAbsence(error)) return undefined;
    throw diskFault(error, path);
  }
}

/**
 * Reads up to `bytesMax` bytes from `offset` of the first of `places` that exists, and nothing if
 * that is not the given `inode`. A larger file takes the thread pool, because it may be cold.
 */
export async function readPart(
  places: readonly string[],
  offset: number,
  bytesMax: number,
  inode?: number,
): Promise<Uint8Array> {
  const opened = openFirst(places);
  if (opened === undefined) return none;
  const { fd, path } = opened;
  try {
    const there = fstatSync(fd);
    const isWanted = there.isFile() && there.ino === (inode ?? there.ino);
    const length = isWanted ? Math.min(bytesMax, there.size - offset) : 0;
    if (length <= 0) return none;
    const buffer = new Uint8Array(length);
    const bytesRead =
      there.size <= blockingBytesMax
        ? readSync(fd, buffer, 0, length, offset)
        : (await read(fd, buffer, 0, length, offset)).bytesRead;
    return buffer.subarray(0, bytesRead);
  } catch (error) {
    throw diskFault(error, path);
  } finally {
    closeSync(fd);
  }
}

export function openFirst(
  places: readonly string[],
  flags = openFlags,
): { readonly fd: number; readonly path: string } | undefined {
  for (const path of places) {
    try {
      // An lstat is cheaper than an exception.
      if (fileAt(path) !== undefined) return { fd: openSync(path, flags), path };
    } catch (error) {
      if (!isAbsence(error)) throw diskFault(error, path);
    }
  }
  return undefined;
}

export async function appendPart(path: string, bytes: Uint8Array): Promise<void> {
  try {
    const handle = await open(path, appendFlags);
    try {
      await handle.appendFile(bytes);
    } finally {
      await handle.close();
    }
  } catch (error) {
    throw diskFault(error, path);
  }
}

/** The last line of a task's progress file; most tasks have none, which costs one look. */
export async function readProgressLine(
  directory: string,
  lastMark: string | undefined,
): Promise<ProgressLine | undefined> {
  const path = `${directory}/blanket.progress`;
  const found = fileAt(path);
  if (found === undefined || found.size === 0) return undefined;
  const mark = `${found.ino} ${found.mtimeMs} ${found.size}`;
  if (mark === lastMark) return undefined;
  const from = Math.max(0, found.size - progressBytesMax);
  const lines = new TextDecoder().decode(await readPart([path], from, progressBytesMax)).trim();
  const text = lines.split("\n").at(-1)?.trim() ?? "";
  return text === "" ? undefined : { text, mark };
}
