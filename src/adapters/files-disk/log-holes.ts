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
 * Where the hole of a log is stands beside it, in the text of a symbolic link: made in one step,
 * and carried along wherever the directory goes. A task may put anything there; it only harms its
 * own log.
 */
function markPath(directory: string, stream: LogStream): string {
  return `${directory}/blanket.${stream}.hole`;
}

export function readHole(directory: string, stream: LogStream): LogHole | undefined {
  const hole = readMark(directory, stream);
  return hole === undefined || isStale(directory, stream, hole) ? undefined : hole;
}

/** The hole of what is at this path in a task's directory; most things are no log. */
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

/** Its task has emptied the log since: no hole ends behind the end of a log. */
function isStale(directory: string, stream: LogStream, { to }: LogHole): boolean {
  return to > sizeOf(logPath(directory, stream));
}

function readMark(directory: string, stream: LogStream): LogHole | undefined {
  try {
    const path = markPath(directory, stream);
    // Most logs have none, and an error costs more than a look.
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return undefined;
    const text = readlinkSync(path);
    const [, from, to] = /^(\d{1,15})-(\d{1,15})$/.exec(text) ?? [];
    return Number(from) < Number(to) ? { from: Number(from), to: Number(to) } : undefined;
  } catch {
    // What can't be read is none.
    return undefined;
  }
}

/**
 * Frees the middle of logs that take more than `bytesMax` together; each may take what the other
 * leaves, and half of it in any case. @throws STORE_UNAVAILABLE where the disk can't free a part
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

/** Before the log grows past it, and hides there what was written anew. */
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
    // Said first: who reads zeros finds out why.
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
 * Node has no call for it, and a process of its own is seldom needed. It gets the open file, which
 * is no link: a task may exchange its log for one at any moment.
 */
async function free(path: string, { from, to }: LogHole): Promise<void> {
  const handle = await open(path, constants.O_RDWR | constants.O_NOFOLLOW);
  try {
    const range = ["--offset", String(from), "--length", String(to - from)];
    const child = spawn("fallocate", ["--punch-hole", ...range, "/dev/stdin"], {
      stdio: [handle.fd, "ignore", "ignore"],
    });
    const [code] = (await once(child, "exit")) as [number | null];
    if (code !== 0) throw new Error(`fallocate ended with ${code}`);
  } finally {
    await handle.close();
  }
}
