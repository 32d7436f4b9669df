import { constants, type Dir, opendirSync, readlinkSync, type Stats } from "node:fs";
import { chmod, lstat, open, type FileHandle } from "node:fs/promises";
import { basename, dirname, join, relative, resolve } from "node:path";

import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { createPace } from "../../archive/pace.ts";
import { isDataLink } from "../../core/data/task-data.ts";
import { errnoOf } from "../../core/errors.ts";
import { isWithin } from "../../core/file-name.ts";
import { isRoot, pathOnly, systemError, withPinned } from "./other-user.ts";

/** The kernel's own limit for one lookup. */
const linksMax = 40;

/** A file whose mode was widened. */
interface Unlocked {
  readonly handle: FileHandle;
  readonly before: number;
  readonly during: number;
}

/** One at a time, so that no call mistakes another's temporary mode for the original. */
let lastUnlock: Promise<unknown> = Promise.resolve();

/**
 * Calls `act` with the exact bytes of `path`, an absolute path at or below `root`. If permission is
 * denied, it adds the owner's read permission to the path, calls `act` again and restores the
 * modes. `act` must be short: a descriptor that it opens stays usable afterwards.
 */
export async function asOwner<T>(
  root: string,
  path: string,
  act: (path: Buffer) => Promise<T>,
): Promise<T> {
  try {
    return await act(bytesOf(path));
  } catch (error) {
    if (errnoOf(error) !== "EACCES") throw error;
  }
  const result = lastUnlock.then(async () => {
    const unlocked: Unlocked[] = [];
    try {
      // If this fails, `act` reports the reason.
      await unlock(root, path, unlocked, linksMax).catch(() => undefined);
      return await act(bytesOf(path));
    } finally {
      await Promise.allSettled(unlocked.map(restore));
    }
  });
  lastUnlock = result.catch(() => undefined);
  return result;
}

/**
 * Like `asOwner`, for a path without links in its directories. `act` must not follow a link in the
 * last component. Tasks of a root node may have fewer rights than it, so root pins the parent.
 */
export function atEntry<T>(
  root: string,
  path: string,
  act: (path: Buffer) => Promise<T>,
): Promise<T> {
  if (!isRoot() || path === root || dirname(path) === root) return asOwner(root, path, act);
  const below = (parent: string): Promise<T> => act(bytesOf(`${parent}/${basename(path)}`));
  // Root can be denied too, in a container that drops its capabilities.
  return asOwner(root, path, () => withPinned(root, dirname(path), below));
}

export function lstatBelow(root: string, path: string): Promise<Stats> {
  return atEntry(root, path, (bytes) => lstat(bytes));
}

export function openNames(place: Buffer | string): Dir {
  // Node.js supports this encoding here, but its types do not say so.
  return opendirSync(place, { encoding: "buffer" as BufferEncoding });
}

function openAsOwner(root: string, directory: string): Promise<Dir> {
  return asOwner(root, directory, async (path) =>
    isRoot() ? withPinned(root, directory, async (pinned) => openNames(pinned)) : openNames(path),
  );
}

/**
 * The names in a task's directory or one below it, unsorted, without links to data sets. It closes
 * `given`, which is that directory if the caller has opened it.
 */
export async function* namesBelow(
  root: string,
  directory: string,
  given?: Dir,
): AsyncGenerator<string> {
  const opened = given ?? (await openAsOwner(root, directory));
  const pace = createPace();
  try {
    for (let entry = opened.readSync(); entry !== null; entry = opened.readSync()) {
      const name = nameOf(entry.name as unknown as Buffer);
      if (!entry.isSymbolicLink() || !(await leadsToData(root, join(directory, name)))) yield name;
      await pace();
    }
  } finally {
    opened.closeSync();
  }
}

/** The reader of the entry reports any error. */
async function leadsToData(root: string, link: string): Promise<boolean> {
  const target = await atEntry(root, link, async (place) => linkTarget(place)).catch(() => "");
  // `root` is in `results/`.
  return isDataLink(target, join(root, "../../datasets"));
}

/**
 * Like `realpath`, for root in another user's directory. Outside it, only root's public directories
 * are searched: a link through a colleague's home and back would tell which paths exist there.
 * @throws ENOENT, ENOTDIR, ELOOP
 */
export async function resolveForeign(root: string, path: string): Promise<string> {
  const names = path.slice(root.length).split("/");
  let here = root;
  let links = 0;
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const next = join(here, name);
    const at = <T>(act: (place: Buffer) => Promise<T>) =>
      isWithin(next, root) ? atEntry(root, next, act) : act(bytesOf(next));
    const found = await at((place) => lstat(place));
    if (found.isSymbolicLink()) {
      if (++links > linksMax) throw systemError("ELOOP");
      const target = await at(async (place) => linkTarget(place));
      names.unshift(...target.split("/"));
      if (target.startsWith("/")) here = "/";
      continue;
    }
    const isPublic = found.uid === 0 && (found.mode & constants.S_IXOTH) !== 0;
    if (!isPublic && !isWithin(next, root) && !isWithin(root, next)) throw systemError("ENOENT");
    if (names.length > 0 && !found.isDirectory()) throw systemError("ENOTDIR");
    here = next;
  }
  return here;
}

export function linkTarget(path: Buffer | string): string {
  return nameOf(readlinkSync(path, "buffer"));
}

/**
 * Opens each component relative to the one before, without following links, and changes modes
 * through the descriptors. A task that swaps in a link therefore cannot redirect a change.
 */
async function unlock(
  root: string,
  path: string,
  unlocked: Unlocked[],
  linksLeft: number,
): Promise<void> {
  if (!isWithin(path, root) || linksLeft === 0) return;
  const parts = [root, ...relative(root, path).split("/").filter(Boolean)];
  let parent: FileHandle | undefined;
  try {
    for (const [index, part] of parts.entries()) {
      const place = bytesOf(parent === undefined ? part : `${procPath(parent)}/${part}`);
      const handle = await open(place, pathOnly | constants.O_NOFOLLOW);
      const above = parent;
      parent = handle;
      try {
        const found = await handle.stat();
        if (found.isSymbolicLink()) {
          const from = dirname(join(...parts.slice(0, index + 1)));
          const next = resolve(from, linkTarget(place), ...parts.slice(index + 1));
          return await unlock(root, next, unlocked, linksLeft - 1);
        }
        await widen(handle, found, unlocked);
      } finally {
        await above?.close();
      }
    }
  } finally {
    await parent?.close();
  }
}

async function widen(pinned: FileHandle, found: Stats, unlocked: Unlocked[]): Promise<void> {
  const before = found.mode & 0o7777;
  const during = before | (found.isDirectory() ? 0o500 : 0o400);
  const isOwn = found.uid === process.geteuid?.() && (found.isDirectory() || found.isFile());
  if (!isOwn || during === before) return;
  const handle = await open(procPath(pinned), pathOnly);
  unlocked.push({ handle, before, during });
  await chmod(procPath(handle), during);
}

/** Leaves a mode that the task has changed in the meantime. */
async function restore({ handle, before, during }: Unlocked): Promise<void> {
  try {
    if (((await handle.stat()).mode & 0o7777) === during) await chmod(procPath(handle), before);
  } finally {
    await handle.close();
  }
}

export function procPath({ fd }: FileHandle): string {
  return `/proc/self/fd/${fd}`;
}
