import { closeSync, constants, existsSync, openSync, readlinkSync, realpathSync } from "node:fs";
import { lchown, lstat, open, readdir, rmdir, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { isWithin } from "../../core/file-name.ts";
import { limits } from "../../core/limits.ts";
import { ifAccessible } from "./fault.ts";

/**
 * Operations of a root node on directories that belong to `task_user`. Any task can replace any
 * directory in them with a link at any time, so root must not look up a path twice, or through more
 * than one level. These functions hold a directory open and address its entries through /proc.
 */

export interface TaskOwner {
  readonly userId: number;
  readonly groupId: number;
}

/** Linux's O_PATH, which Node.js does not export: refers to a file without any permission on it. */
export const pathOnly = 0o10000000;
const directoryFlags = constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW;

export function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

/** Gives a new, private tree to `owner`. The top comes last, so no task can enter it before. */
export async function handOver(path: Buffer, owner: TaskOwner): Promise<void> {
  for (const entry of await readdir(path, { encoding: "buffer", withFileTypes: true })) {
    const inner = below(path, entry.name);
    if (entry.isDirectory()) await handOver(inner, owner);
    else await lchown(inner, owner.userId, owner.groupId);
  }
  await lchown(path, owner.userId, owner.groupId);
}

/**
 * Calls `act` with a path to `directory` that no task can redirect.
 * @throws ENOENT if a link has moved it out of `root`
 */
export async function withPinned<T>(
  root: string,
  directory: string,
  act: (pinned: string) => Promise<T>,
): Promise<T> {
  if (!hasProc()) {
    const message = `a node that runs as root needs /proc to read ${root} safely; mount it.`;
    throw new BlanketError("STORE_UNAVAILABLE", message, { path: root });
  }
  const file = openDirectory(directory, descriptorCheck(root));
  try {
    return await act(`/proc/self/fd/${file}`);
  } finally {
    closeSync(file);
  }
}

let isProcMounted = false;

export function hasProc(): boolean {
  return (isProcMounted ||= existsSync("/proc/self/fd"));
}

/** The caller closes the descriptor. @throws ENOENT unless it passes `isInside` */
export function openDirectory(directory: string, isInside: (file: number) => boolean): number {
  const file = openSync(bytesOf(directory), directoryFlags | pathOnly);
  try {
    if (!isInside(file)) throw systemError("ENOENT");
    return file;
  } catch (error) {
    closeSync(file);
    throw error;
  }
}

/** Makes a test for whether an open file is at or below `root`, whose parents may be links. */
export function descriptorCheck(root: string): (file: number) => boolean {
  let realRoot: string | undefined;
  return (file) => {
    const real = nameOf(readlinkSync(`/proc/self/fd/${file}`, "buffer"));
    if (isWithin(real, root)) return true;
    return isWithin(real, (realRoot ??= join(realpathSync(dirname(root)), basename(root))));
  };
}

/** Whether this process is root and the path belongs to another user. */
export async function isForeign(path: string): Promise<boolean> {
  return isRoot() && ((await ifAccessible(path, lstat(path)))?.uid ?? 0) !== 0;
}

/** Like `rm -rf`. Node's `rm` would follow a directory that becomes a link meanwhile. */
export async function removeForeign(path: Buffer, depth = 0): Promise<void> {
  if (depth > limits.removeDepthMax) throw systemError("ENAMETOOLONG");
  try {
    await unlink(path).catch(async (error: unknown) => {
      if (errnoOf(error) !== "EISDIR") throw error;
      await empty(path, depth);
      await rmdir(path);
    });
  } catch (error) {
    if (errnoOf(error) !== "ENOENT") throw error;
  }
}

async function empty(directory: Buffer, depth: number): Promise<void> {
  const handle = await open(directory, directoryFlags);
  try {
    const pinned = Buffer.from(`/proc/self/fd/${handle.fd}`);
    // One at a time: no call may still use the descriptor's number after it is closed.
    for (const name of await readdir(pinned, "buffer")) {
      await removeForeign(below(pinned, name), depth + 1);
    }
  } finally {
    await handle.close();
  }
}

function below(directory: Buffer, name: Buffer): Buffer {
  return Buffer.concat([directory, Buffer.from("/"), name]);
}

export function systemError(code: string): Error {
  return Object.assign(new Error(code), { code });
}
