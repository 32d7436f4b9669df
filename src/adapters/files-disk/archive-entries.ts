import type { Stats } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";

import { accessOf, closedBitsOf, type ArchiveEntry } from "../../archive/entry.ts";
import { innerLinkTarget, outerLink } from "../../archive/inner-link.ts";
import type { Omission } from "../../archive/omissions.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { isReservedPath } from "../../core/input/upload-path.ts";
import { limits } from "../../core/limits.ts";
import { logOrderName } from "../../core/log/order.ts";
import { logRest } from "../../core/log/rest.ts";
import { modifiedAtOf } from "../../core/output/file-times.ts";
import { diskFault, isAbsence } from "./fault.ts";
import { hasHole, holeAt, isHoleMark } from "./log-holes.ts";
import { openResult } from "./open-result.ts";
import { atEntry, linkTarget, lstatBelow, namesBelow } from "./owner-access.ts";

type OnOmission = (omission: Omission) => void;

/** Says what to do with an unchanged input: leave it out, or only name the upload that has it. */
export type Selection = (path: string, found: Stats) => "unwanted" | { upload: string } | undefined;

interface Walk {
  readonly root: string;
  readonly omit: OnOmission;
  readonly select?: Selection | undefined;
  /** The time of a shared input, which is not that of its inode. */
  readonly ownTime?: (path: string, found: Stats) => number | undefined;
}

/**
 * Lists a task's directory recursively, sorted by name, each directory before its contents. Links
 * that leave the directory, pipes, sockets, devices and unreadable files are passed to `omit`
 * instead. Files that disappear during the walk are skipped. A log's hole, which could be terabytes
 * of zeros, is replaced by one line that says how much was dropped.
 */
export async function* archiveEntries(walk: Walk, below = ""): AsyncGenerator<ArchiveEntry> {
  const names = (await readable(walk, below, namesIn(walk.root, join(walk.root, below)))) ?? [];
  for (let next = 0; next < names.length; next += looksAtOnce) {
    const paths = names.slice(next, next + looksAtOnce).map((name) => join(below, name));
    for (const look of await Promise.all(paths.map((path) => lookAt(walk, path)))) {
      const { isWanted, omitted, modifiedAt } = look;
      const entry = look.entry && { ...look.entry, modifiedAt };
      omitted.forEach((omission) => walk.omit(omission));
      if (entry?.kind === "directory")
        yield* withParent(entry, archiveEntries(walk, entry.path), isWanted);
      else if (entry !== undefined) yield entry;
    }
  }
}

/** Each file takes about twenty system calls, so small ones are looked at and read together. */
const looksAtOnce = 32;
const smallBytesMax = 64 * 1024;

interface Look {
  readonly entry: ArchiveEntry | undefined;
  readonly isWanted: boolean;
  readonly modifiedAt: number | undefined;
  /** Reported later, to keep their order. */
  readonly omitted: readonly Omission[];
}

async function lookAt({ root, select, ownTime }: Walk, path: string): Promise<Look> {
  const omitted: Omission[] = [];
  const walk: Walk = { root, omit: (omission) => omitted.push(omission) };
  const found = await readable(walk, path, lstatBelow(root, join(root, path)));
  const choice = found && select?.(path, found);
  const modifiedAt = found && (ownTime?.(path, found) ?? modifiedAtOf(found));
  const look = { entry: undefined, isWanted: choice !== "unwanted", modifiedAt, omitted };
  if (found?.isDirectory() === true)
    return { ...look, entry: { kind: "directory", path, closedBits: closedBitsOf(found.mode) } };
  if (found === undefined || choice === "unwanted") return look;
  if (choice === undefined)
    return { ...look, entry: await readable(walk, path, entryAt(walk, path, found)) };
  const entry = { kind: "upload", path, target: choice.upload, ...accessOf(found.mode) } as const;
  return { ...look, entry };
}

async function readable<T>(
  { root, omit }: Walk,
  path: string,
  read: Promise<T>,
): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    const cause = error instanceof BlanketError ? error.cause : error;
    if (!isAbsence(cause)) throw diskFault(error, join(root, shownName(path)));
    const reason = unreadable[errnoOf(cause)];
    if (reason !== undefined) omit({ path: path || ".", reason, isLoss: true });
    return undefined;
  }
}

/** A directory that is not wanted for its own sake appears only if something in it does. */
async function* withParent(
  parent: ArchiveEntry,
  entries: AsyncIterable<ArchiveEntry>,
  isWanted: boolean,
): AsyncGenerator<ArchiveEntry> {
  let isSent = isWanted;
  if (isWanted) yield parent;
  for await (const entry of entries) {
    if (!isSent) yield parent;
    isSent = true;
    yield entry;
  }
}

const unreadable: Readonly<Record<string, string>> = {
  EACCES: "the node's user has no permission to read it",
  ENAMETOOLONG: "its path is too long to open",
};

export async function namesIn(root: string, directory: string): Promise<readonly string[]> {
  const names: string[] = [];
  for await (const name of namesBelow(root, directory)) {
    names.push(name);
    if (names.length > limits.archiveNamesMax) throw tooMany(shownName(directory));
  }
  return names.toSorted();
}

function tooMany(directory: string): BlanketError {
  const { archiveNamesMax } = limits;
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `${directory} contains more than ${archiveNamesMax} files, which is too many to pack; download them individually.`,
    { directory, archiveNamesMax },
  );
}

function specialKind(found: Stats): string {
  if (found.isSocket()) return "a socket";
  return found.isFIFO() ? "a named pipe" : "a device";
}

async function entryAt(
  { root, omit }: Walk,
  path: string,
  found: Stats,
): Promise<ArchiveEntry | undefined> {
  if (found.isFile()) return fileAt(root, path, found);
  if (!found.isSymbolicLink()) {
    omit({ path, reason: `it is ${specialKind(found)}`, isLoss: false });
    return undefined;
  }
  if (isHoleMark(path)) return undefined;
  const given = await atEntry(root, join(root, path), linkTarget);
  const target = innerLinkTarget(root, path, given);
  if (target !== undefined) return { kind: "link", path, target };
  omit({ path, ...outerLink(given) });
  return undefined;
}

async function fileAt(root: string, path: string, found: Stats): Promise<ArchiveEntry | undefined> {
  // Logs are packed without their holes, which invalidates the recorded offsets.
  if (path === logOrderName && hasHole(root)) return undefined;
  // Use the same checks as a download: a parent directory may have become a link by now.
  const hole = holeAt(root, path);
  const file = await openResult(root, path);
  if (file?.kind !== "file") return undefined;
  const isCut = hole !== undefined && hole.to <= file.sizeBytes;
  const { sizeBytes, read } = isCut ? logRest(file, 0, hole) : file;
  // Blanket's own files, such as the logs, are private only to the node.
  const access = accessOf(isReservedPath(path) ? found.mode | 0o044 : found.mode);
  const entry = { kind: "file", path, sizeBytes, ...access } as const;
  return { ...entry, read: sizeBytes > 0 && sizeBytes <= smallBytesMax ? readAhead(read()) : read };
}

/** An error surfaces when the content is requested. */
function readAhead(
  bytes: AsyncIterable<Uint8Array>,
): (start?: number) => AsyncIterable<Uint8Array> {
  const content = buffer(bytes);
  content.catch(() => undefined);
  return async function* (start = 0) {
    yield (await content).subarray(start);
  };
}
