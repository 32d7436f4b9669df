// Reads many entries of a task's directory with blocking calls, which is several times as fast as
// the thread pool. A task, or a process that it left behind, can replace any directory with a link
// or move it away at any time. So each directory is opened and checked, and its entries are
// addressed through its descriptor.

import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  readSync,
  type Stats,
} from "node:fs";
import { join } from "node:path";

import { bytesOf } from "../../archive/name-bytes.ts";
import { createPace } from "../../archive/pace.ts";
import { BlanketError, errnoOf, orUndefined } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { limits } from "../../core/limits.ts";
import type { ResultNode } from "../../ports/files.ts";
import { diskFault, isAbsence } from "./fault.ts";
import { descriptorCheck, hasProc, openDirectory, systemError } from "./other-user.ts";
import { atEntry, namesBelow, openNames } from "./owner-access.ts";

/** Paths are relative to `root`, and have no links in their directories. It needs no closing. */
export interface TaskTree {
  readonly root: string;
  /** Like `atEntry`. `act` must not keep `place`, or follow a link in its last component. */
  at<T>(path: string, act: (place: Place) => T): Promise<T>;
  lstat(path: string): Promise<Stats>;
  /** Sorted. @throws UPLOAD_TOO_LARGE */
  names(directory: string): Promise<readonly string[]>;
  /** Undefined if it is anything but a small, readable file. `openResult` handles the rest. */
  readSmall(path: string): SmallFile | undefined;
  /** These two are set if the entries are not all below `root` on disk. */
  open?(path: string): Promise<ResultNode | undefined>;
  linkAt?(path: string): string | undefined;
}

/** Bytes only if the name is not UTF-8. */
type Place = Buffer | string;

interface SmallFile {
  readonly found: Stats;
  readonly content: Uint8Array;
}

export interface Visit {
  readonly path: string;
  readonly found: Stats;
}

/** Do not follow a link in the last path component, and do not block on a named pipe. */
export const openFlags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
/** A larger file is read in the thread pool, where a slow disk stops nothing else. */
export const smallBytesMax = 256 * 1024;
/** PATH_MAX. A descriptor reaches further, but nobody could unpack such an entry. */
const pathBytesMax = 4_096;

export function createTaskTree(root: string, namesMax: number = limits.archiveNamesMax): TaskTree {
  const pace = createPace();
  const isInside = descriptorCheck(root);
  const rootBytes = Buffer.byteLength(root);
  let pinned: { readonly directory: string; readonly file: number } | undefined;
  let releasing: NodeJS.Immediate | undefined;

  function unpin(): void {
    if (pinned !== undefined) closeSync(pinned.file);
    pinned = undefined;
  }

  /**
   * Holds one directory, and only for this turn of the event loop. So its check is never older than
   * one batch, and a reader that stops or stalls keeps no descriptor.
   */
  function placeOf(path: string): Place {
    if (rootBytes + 1 + Buffer.byteLength(exactly(path)) >= pathBytesMax)
      throw systemError("ENAMETOOLONG");
    const nameStart = path.lastIndexOf("/") + 1;
    const directory = path.slice(0, Math.max(0, nameStart - 1));
    if (pinned?.directory !== directory) {
      unpin();
      pinned = { directory, file: openDirectory(root, join(root, directory), isInside) };
      releasing ??= setImmediate(() => {
        releasing = undefined;
        unpin();
      });
    }
    return exactly(`/proc/self/fd/${pinned.file}/${path.slice(nameStart)}`);
  }

  async function at<T>(path: string, act: (place: Place) => T): Promise<T> {
    const pause = pace();
    if (pause !== undefined) await pause;
    try {
      if (hasProc() && path !== "") return act(placeOf(path));
    } catch (error) {
      if (errnoOf(error) !== "EACCES") throw error;
    }
    return atEntry(root, join(root, path), async (place) => act(place));
  }

  async function names(directory: string): Promise<readonly string[]> {
    // Its entries are examined next, through the same descriptor. `namesBelow` handles a failure.
    const opened = hasProc() ? orUndefined(() => openNames(placeOf(`${directory}/.`))) : undefined;
    const place = join(root, directory);
    const found: string[] = [];
    for await (const name of namesBelow(root, place, opened)) {
      if (found.push(name) > namesMax) throw tooMany(shownName(place), namesMax);
    }
    return found.toSorted();
  }

  return {
    root,
    at,
    lstat: (path) => at(path, (place) => lstatSync(place)),
    names,
    readSmall(path) {
      try {
        return hasProc() ? readSmall(placeOf(path), isInside) : undefined;
      } catch (error) {
        if (isAbsence(error)) return undefined;
        throw diskFault(error, join(root, shownName(path)));
      }
    },
  };
}

function exactly(path: string): Place {
  return path.includes("\0") ? bytesOf(path) : path;
}

function readSmall(place: Place, isInside: (file: number) => boolean): SmallFile | undefined {
  const file = openSync(place, openFlags);
  try {
    const found = fstatSync(file);
    if (!found.isFile() || found.size > smallBytesMax || !isInside(file)) return undefined;
    const content = Buffer.allocUnsafe(found.size);
    return readSync(file, content, 0, found.size, 0) === found.size
      ? { found, content }
      : undefined;
  } finally {
    closeSync(file);
  }
}

function tooMany(directory: string, archiveNamesMax: number): BlanketError {
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `${directory} contains more than ${archiveNamesMax} files, which is too many to pack; download them individually.`,
    { directory, archiveNamesMax },
  );
}

interface WalkOptions {
  /** The directory to walk instead of the root. */
  readonly below?: string;
  /** An entry for which it gives a reason is neither visited nor entered. */
  readonly whySkipped?: ((visit: Visit) => Promise<string | undefined>) | undefined;
}

/**
 * Visits everything below the root, sorted by name, each directory before its contents. An entry
 * that cannot be examined or listed is skipped, unless `onError` throws.
 */
export async function* walkTree(
  tree: TaskTree,
  onError: (path: string, error: unknown) => void,
  { below = "", whySkipped }: WalkOptions = {},
): AsyncGenerator<Visit> {
  const pending: string[] = [];
  async function enter(directory: string): Promise<void> {
    const names = await tree.names(directory).catch((error) => onError(directory, error));
    const prefix = directory && `${directory}/`;
    for (const name of names?.toReversed() ?? []) pending.push(prefix + name);
  }
  await enter(below);
  while (pending.length > 0) {
    const path = pending.pop() ?? "";
    const found = await tree.lstat(path).catch((error) => onError(path, error));
    if (found === undefined) continue;
    if (whySkipped && (await whySkipped({ path, found }))) continue;
    yield { path, found };
    if (found.isDirectory()) await enter(path);
  }
}
