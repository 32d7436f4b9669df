import {
  closeSync,
  constants,
  existsSync,
  lstatSync,
  openSync,
  readlinkSync,
  realpathSync,
  statSync,
} from "node:fs";
import { lchown, open, readdir, rmdir, unlink } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";

import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { isWithin } from "../../core/file-name.ts";
import { limits } from "../../core/limits.ts";

/**
 * Operations of a root node on directories that belong to `task_user`. Any task can replace any
 * directory in them with a link at any time, so root must not look up a path twice, or through more
 * than one level. These functions hold a directory open and address its entries through /proc.
 */

export interface TaskOwner {
  readonly userId: number;
  readonly groupId: number;
  /** That of its tasks. */
  readonly umask?: number;
}

/** Linux's O_PATH, which Node.js does not export: refers to a file without any permission on it. */
export const pathOnly = 0o10000000;
const directoryFlags = constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW;

export function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

/** Gives a new, private tree to `owner`. The top comes last, so no task can enter it before. */
export async function handOver(
  path: Buffer,
  owner: TaskOwner,
  /** Links to files that this node did not create, as hexadecimal paths. They keep their owner. */
  except: ReadonlySet<string> = new Set(),
): Promise<void> {
  for (const entry of await readdir(path, { encoding: "buffer", withFileTypes: true })) {
    const inner = below(path, entry.name);
    if (entry.isDirectory()) await handOver(inner, owner, except);
    else if (!except.has(inner.toString("hex"))) await lchown(inner, owner.userId, owner.groupId);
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
  const file = openDirectory(root, directory);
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

/**
 * The caller closes the descriptor. In another user's tree, `isInside` alone is not enough: a link
 * through /proc can lead into their mount namespace, where any directory can have a path inside.
 * @throws ENOENT unless it is below `root`
 */
export function openDirectory(
  root: string,
  directory: string,
  isInside = descriptorCheck(root),
): number {
  const file = isForeign(root)
    ? openWithoutLinks(root, relative(root, directory))
    : openSync(bytesOf(directory), directoryFlags | pathOnly);
  try {
    if (!isInside(file)) throw systemError("ENOENT");
    return file;
  } catch (error) {
    closeSync(file);
    throw error;
  }
}

function openWithoutLinks(root: string, path: string): number {
  let file = openSync(bytesOf(root), directoryFlags | pathOnly);
  for (const name of path.split("/").filter(Boolean)) {
    const parent = file;
    try {
      file = openSync(bytesOf(`/proc/self/fd/${parent}/${name}`), directoryFlags | pathOnly);
    } catch (error) {
      throw errnoOf(error) === "ENOTDIR" ? systemError("ENOENT") : error;
    } finally {
      closeSync(parent);
    }
  }
  return file;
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

/**
 * Whether this process is root and another user controls the path. A user's FUSE mount can refuse
 * root, or claim to be root's.
 */
export function isForeign(path: string): boolean {
  if (!isRoot()) return false;
  try {
    const { uid, dev } = lstatSync(path);
    return uid !== 0 || dev !== statSync(dirname(path)).dev;
  } catch (error) {
    return errnoOf(error) !== "ENOENT" && errnoOf(error) !== "ENOTDIR";
  }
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
