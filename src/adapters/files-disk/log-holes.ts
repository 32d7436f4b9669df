import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { closeSync, constants, createReadStream, createWriteStream, readlinkSync } from "node:fs";
import { rename, rm, stat, symlink, truncate, utimes } from "node:fs/promises";
import { pipeline } from "node:stream/promises";

import { limits } from "../../core/limits.ts";
import { holeFor, leftBytes, type LogHole, shareBeside } from "../../core/log/hole.ts";
import { logName, logStreams, streamOfLog } from "../../core/log/live.ts";
import { holeLine } from "../../core/log/rest.ts";
import type { LogStream } from "../../core/task/results.ts";
import { diskFault } from "./fault.ts";
import { exists, holeMarkName, moveNotesIn, notePath, placesOf } from "./live-files.ts";
import { afterToken } from "./log-tokens.ts";
import { logPlaces, logSize, openFirst, readPart } from "./logs.ts";

/**
 * The byte range of a log's hole is stored as the target of a symbolic link next to the log,
 * because a link is created atomically.
 */
function markPath(directory: string, stream: LogStream): string {
  return notePath(directory, holeMarkName(stream));
}

export function readHole(directory: string, stream: LogStream): LogHole | undefined {
  const hole = readMark(directory, stream);
  return hole === undefined || isStale(directory, stream, hole) ? undefined : hole;
}

/** Returns the hole if `path`, relative to the task's directory, is a log that has one. */
export function holeAt(directory: string, path: string): LogHole | undefined {
  const stream = streamOfLog(path);
  return stream === undefined ? undefined : readHole(directory, stream);
}

export function hasHole(directory: string): boolean {
  return logStreams.some((stream) => readHole(directory, stream) !== undefined);
}

export function isHoleMark(path: string): boolean {
  return logStreams.some((stream) => holeMarkName(stream) === path);
}

/** A hole that ends past the end of the log means that the task has truncated the log. */
function isStale(directory: string, stream: LogStream, { to }: LogHole): boolean {
  return to > logSize(directory, stream);
}

function readMark(directory: string, stream: LogStream): LogHole | undefined {
  try {
    // Most logs have no hole, and an lstat is cheaper than an exception.
    const path = placesOf(directory, holeMarkName(stream)).find(exists);
    if (path === undefined) return undefined;
    const text = readlinkSync(path);
    const [, from, to] = /^(\d{1,15})-(\d{1,15})$/.exec(text) ?? [];
    return Number(from) < Number(to) ? { from: Number(from), to: Number(to) } : undefined;
  } catch {
    // Treat an unreadable marker as absent.
    return undefined;
  }
}

/**
 * Drops the middle of the logs if together they exceed `bytesMax`, and returns their full size.
 * @throws STORE_UNAVAILABLE if the file system cannot punch holes
 */
export async function trimLogs(
  directory: string,
  bytesMax: number,
  hasEnded: boolean,
): Promise<number> {
  // This runs once for every attempt, so the usual case makes as few system calls as possible.
  const sizes = logStreams.map((stream) => logSize(directory, stream, hasEnded));
  const totalBytes = sizes.reduce((sum, size) => sum + size);
  // A single short log has no hole and no order, and a stale mark matters only if it can grow.
  if (hasEnded && sizes.includes(0) && totalBytes <= Math.min(bytesMax, limits.logBytesMaxMin) / 2)
    return totalBytes;
  const hasMark = logStreams.some((stream) => readMark(directory, stream) !== undefined);
  if (hasMark || sizes.every((size) => size > 0)) moveNotesIn(directory);
  if (hasMark) for (const stream of logStreams) await dropStaleMark(directory, stream);
  const [out, err] = logStreams.map((stream, index) =>
    leftBytes(sizes[index] ?? 0, hasMark ? readHole(directory, stream) : undefined),
  );
  if ((out ?? 0) + (err ?? 0) <= bytesMax) return totalBytes;
  await trimLog(directory, "stdout", shareBeside(err ?? 0, bytesMax));
  await trimLog(directory, "stderr", shareBeside(out ?? 0, bytesMax));
  return totalBytes;
}

/** Must run before the log grows past the stale hole, which would then hide new output. */
async function dropStaleMark(directory: string, stream: LogStream): Promise<void> {
  const hole = readMark(directory, stream);
  if (hole !== undefined && isStale(directory, stream, hole)) await rm(markPath(directory, stream));
}

async function trimLog(directory: string, stream: LogStream, bytesMax: number): Promise<void> {
  const before = readHole(directory, stream);
  const needed = holeFor(logSize(directory, stream), before, bytesMax);
  if (needed === undefined) return;
  const path = markPath(directory, stream);
  const places = logPlaces(directory, stream);
  const hole = { ...needed, to: await afterToken(places, needed.to) };
  try {
    // Write the marker first, so a reader that sees zeros also sees the hole.
    await mark(path, hole);
    await free(places, { from: before?.to ?? hole.from, to: hole.to });
  } catch (error) {
    await (before === undefined ? rm(path, { force: true }) : mark(path, before));
    throw diskFault(error, places[1]);
  }
}

/**
 * Gives a log that was unpacked from a tarball its hole again, in place of the marker line. Its
 * readers then know of the cut, and see the offsets of the original.
 */
export async function restoreHole(
  directory: string,
  stream: LogStream,
  hole: LogHole,
): Promise<void> {
  const path = `${directory}/${logName(stream)}`;
  const line = Buffer.from(holeLine(hole));
  // An imported tarball can claim anything.
  if (!line.equals(await readPart([path], hole.from, line.length))) return;
  const tail = `${path}.${randomUUID()}`;
  await pipeline(
    createReadStream(path, { start: hole.from + line.length }),
    createWriteStream(tail, { flags: "wx" }),
  );
  const { atime, mtime } = await stat(path);
  await truncate(path, hole.from);
  await pipeline(createReadStream(tail), createWriteStream(path, { flags: "r+", start: hole.to }));
  await rm(tail);
  await utimes(path, atime, mtime);
  await mark(`${directory}/${holeMarkName(stream)}`, hole);
}

async function mark(path: string, { from, to }: LogHole): Promise<void> {
  await rm(`${path}.new`, { force: true });
  await symlink(`${from}-${to}`, `${path}.new`);
  await rename(`${path}.new`, path);
}

/**
 * Node has no fallocate binding, and this is rare enough to run the program instead. It receives
 * the open file, not the path, because a task can replace its log with a link at any time.
 */
async function free(places: readonly string[], { from, to }: LogHole): Promise<void> {
  const log = openFirst(places, constants.O_RDWR | constants.O_NOFOLLOW);
  if (log === undefined) throw new Error("the log cannot be opened");
  try {
    const range = ["--offset", String(from), "--length", String(to - from)];
    const child = spawn("fallocate", ["--punch-hole", ...range, "/dev/stdin"], {
      stdio: [log.fd, "ignore", "ignore"],
    });
    const [code] = (await once(child, "exit")) as [number | null];
    if (code !== 0) throw new Error(`fallocate exited with code ${code}`);
  } finally {
    closeSync(log.fd);
  }
}
