import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants, lstatSync, readlinkSync } from "node:fs";
import { open, rename, rm, symlink } from "node:fs/promises";

import { holeFor, leftBytes, type LogHole } from "../../core/log/hole.ts";
import type { LogStream } from "../../core/task/results.ts";
import { diskFault } from "./fault.ts";
import { logPath, sizeOf } from "./logs.ts";

const logStreams = ["stdout", "stderr"] as const;

/**
 * The byte range of a log's hole is stored as the target of a symbolic link next to the log. A link
 * is created atomically and moves with the directory. A task that tampers with it only damages its
 * own log.
 */
function markPath(directory: string, stream: LogStream): string {
  return `${directory}/blanket.${stream}.hole`;
}

export function readHole(directory: string, stream: LogStream): LogHole | undefined {
  const hole = readMark(directory, stream);
  return hole === undefined || isStale(directory, stream, hole) ? undefined : hole;
}

/** Returns the hole if `path`, relative to the task's directory, is a log that has one. */
export function holeAt(directory: string, path: string): LogHole | undefined {
  const stream = logStreams.find((one) => logPath(directory, one) === `${directory}/${path}`);
  return stream === undefined ? undefined : readHole(directory, stream);
}

export function hasHole(directory: string): boolean {
  return logStreams.some((stream) => readHole(directory, stream) !== undefined);
}

export function isHoleMark(directory: string, path: string): boolean {
  return logStreams.some((stream) => markPath(directory, stream) === `${directory}/${path}`);
}

/** A hole that ends past the end of the log means that the task has truncated the log. */
function isStale(directory: string, stream: LogStream, { to }: LogHole): boolean {
  return to > sizeOf(logPath(directory, stream));
}

function readMark(directory: string, stream: LogStream): LogHole | undefined {
  try {
    const path = markPath(directory, stream);
    // Most logs have no hole, and an lstat is cheaper than an exception.
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return undefined;
    const text = readlinkSync(path);
    const [, from, to] = /^(\d{1,15})-(\d{1,15})$/.exec(text) ?? [];
    return Number(from) < Number(to) ? { from: Number(from), to: Number(to) } : undefined;
  } catch {
    // Treat an unreadable marker as absent.
    return undefined;
  }
}

/**
 * Drops the middle of the logs if together they exceed `bytesMax`. Each log may use the space that
 * the other does not, and always at least half.
 * @throws STORE_UNAVAILABLE if the file system cannot punch holes
 */
export async function trimLogs(directory: string, bytesMax: number): Promise<void> {
  for (const stream of logStreams) await dropStaleMark(directory, stream);
  const [out, err] = logStreams.map((stream) =>
    leftBytes(sizeOf(logPath(directory, stream)), readHole(directory, stream)),
  );
  if ((out ?? 0) + (err ?? 0) <= bytesMax) return;
  await trimLog(directory, "stdout", Math.max(bytesMax / 2, bytesMax - (err ?? 0)));
  await trimLog(directory, "stderr", Math.max(bytesMax / 2, bytesMax - (out ?? 0)));
}

/** Must run before the log grows past the stale hole, which would then hide new output. */
async function dropStaleMark(directory: string, stream: LogStream): Promise<void> {
  const hole = readMark(directory, stream);
  if (hole !== undefined && isStale(directory, stream, hole)) await rm(markPath(directory, stream));
}

async function trimLog(directory: string, stream: LogStream, bytesMax: number): Promise<void> {
  const path = logPath(directory, stream);
  const before = readHole(directory, stream);
  const hole = holeFor(sizeOf(path), before, bytesMax);
  if (hole === undefined) return;
  try {
    // Write the marker first, so a reader that sees zeros also sees the hole.
    await mark(markPath(directory, stream), hole);
    await free(path, { from: before?.to ?? hole.from, to: hole.to });
  } catch (error) {
    await (before === undefined
      ? rm(markPath(directory, stream), { force: true })
      : mark(markPath(directory, stream), before));
    throw diskFault(error, path);
  }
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
async function free(path: string, { from, to }: LogHole): Promise<void> {
  const handle = await open(path, constants.O_RDWR | constants.O_NOFOLLOW);
  try {
    const range = ["--offset", String(from), "--length", String(to - from)];
    const child = spawn("fallocate", ["--punch-hole", ...range, "/dev/stdin"], {
      stdio: [handle.fd, "ignore", "ignore"],
    });
    const [code] = (await once(child, "exit")) as [number | null];
    if (code !== 0) throw new Error(`fallocate exited with code ${code}`);
  } finally {
    await handle.close();
  }
}
