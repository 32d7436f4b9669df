import { closeSync, constants, ftruncateSync, openSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";

import { accessOf, closedBitsOf, type ArchiveEntry } from "../../archive/entry.ts";
import { linksBelow, resolveLink } from "../../archive/inner-link.ts";
import { tarOf } from "../../archive/pack.ts";
import { BlanketError, errnoOf, undefinedIf } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { limits } from "../../core/limits.ts";
import { entriesToSave } from "../../core/output/checkpoint-paths.ts";
import { modifiedAtOf } from "../../core/output/file-times.ts";
import { resultFileName } from "../../core/output/result.ts";
import { selectOutputs, type SelectedEntry } from "../../core/output/select.ts";
import type {
  CheckpointSelection,
  OutputsFormat,
  PackedOutputs,
  PackedCheckpoint,
  StoredBlob,
} from "../../ports/files.ts";
import type { Blobs } from "./blobs/blobs.ts";
import { diskFault, ifAccessible } from "./fault.ts";
import { readInputs } from "./inputs/input-list.ts";
import { exists } from "./live-files.ts";
import { openVisited } from "./open-result.ts";
import { linkTarget, lstatBelow } from "./owner-access.ts";
import { assertRoom } from "./room.ts";
import { createTaskTree, openFlags, type TaskTree } from "./task-tree.ts";
import { blockBytes } from "./used-below.ts";

type Destination = Pick<Blobs, "storeBlob" | "dropSettledBlobs">;

/** Packs the outputs in the task directory `root`. See `Files.packOutputs`. */
export async function packOutputs(
  blobs: Destination,
  root: string,
  patterns: readonly string[],
  bytesMax: number,
  format: OutputsFormat = "dated",
): Promise<PackedOutputs> {
  const { tree, entries, unmatched } = await select(root, patterns);
  if (unmatched.length > 0) return { kind: "unmatched", patterns: unmatched };
  return { kind: "packed", blob: await store(blobs, tree, entries, bytesMax, format) };
}

/** See `Files.rewriteResult`. A crash must not leave the file empty, which is a valid result. */
export function rewriteResult(root: string, text: string): Promise<void> {
  return createTaskTree(root).at(resultFileName, (place) => {
    const file = openSync(place, openFlags | constants.O_WRONLY);
    try {
      writeFileSync(file, text);
      ftruncateSync(file, Buffer.byteLength(text));
    } finally {
      closeSync(file);
    }
  });
}

/** See `Files.packCheckpoint`. */
export async function packCheckpoint(
  blobs: Destination,
  root: string,
  { patterns, bytesMax, only, beforeStore }: CheckpointSelection,
): Promise<PackedCheckpoint> {
  const { tree, entries } = await select(root, patterns);
  const list = await readInputs(root);
  const paths = new Set(entries.map(({ path }) => path));
  const untouched = new Map<string, string>();
  const special: string[] = [];
  for (const path of paths) {
    const found = await reading(root, path, tree.lstat(path));
    const input = list?.unchanged(path, found);
    if (input !== undefined) untouched.set(path, input.upload);
    if (!found.isFile() && !found.isDirectory()) special.push(path);
  }
  const leftOut = await dropUnpackable(tree, special, paths);
  const saved = entriesToSave(
    entries.filter(({ path }) => paths.has(path)),
    untouched,
    only,
  );
  if (saved) await beforeStore?.();
  const blob = saved && (await store(blobs, tree, saved, bytesMax, "dated"));
  return { blob, leftOut: leftOut.map((path) => shownName(path)) };
}

/** Asks for the room first, so that it knows what is missing and does not fill the disk in vain. */
async function store(
  blobs: Destination,
  tree: TaskTree,
  entries: readonly SelectedEntry[],
  bytesMax: number,
  format: OutputsFormat,
): Promise<StoredBlob> {
  let bytes = 0;
  for (const { path } of entries) {
    const { size, blocks } = await reading(tree.root, path, tree.lstat(path));
    bytes += Math.min(size, blocks * blockBytes);
  }
  if (bytes <= bytesMax) assertRoom(tree.root, bytes, blobs.dropSettledBlobs);
  return blobs.storeBlob(tarOf(entriesOf(tree, entries, format)), bytesMax);
}

/**
 * Removes from `packed`, and returns, the special files that cannot be packed. A logger's socket
 * must not cost the whole save. Each pass can break the links that led to what it removed.
 */
async function dropUnpackable(
  tree: TaskTree,
  special: readonly string[],
  packed: Set<string>,
  passes: number = limits.linkHopsMax,
): Promise<readonly string[]> {
  const dropped: string[] = [];
  for (const path of special.filter((each) => packed.has(each))) {
    if (await entryAt(tree, path, packed).catch(undefinedIf("FILE_UNKNOWN"))) continue;
    packed.delete(path);
    dropped.push(path);
  }
  if (dropped.length === 0 || passes === 0) return dropped;
  return [...dropped, ...(await dropUnpackable(tree, special, packed, passes - 1))];
}

/** The entries of a task's directory that the patterns name. */
export async function select(root: string, patterns: readonly string[]) {
  const tree = createTaskTree(root);
  // A task may have deleted its directory, or replaced it with a link.
  if (!exists(root) || !(await lstatBelow(root, root)).isDirectory())
    return { tree, entries: [], unmatched: patterns };
  const selection = await selectOutputs(patterns, {
    names: (path) => reading(root, path, tree.names(path)),
    isDirectory: async (path) => (await reading(root, path, tree.lstat(path))).isDirectory(),
  });
  return { tree, ...selection };
}

async function* entriesOf(
  tree: TaskTree,
  selected: readonly SelectedEntry[],
  format: OutputsFormat,
): AsyncGenerator<ArchiveEntry> {
  const paths = new Set(selected.map(({ path }) => path));
  for (const { path, isSelected } of selected) {
    const entry = await reading(tree.root, path, entryAt(tree, path, paths));
    if (format === "undated") yield undated(entry);
    // The time of a mere parent depends on other files, which must not change the hash.
    else yield isSelected ? entry : { ...entry, modifiedAt: undefined };
  }
}

function undated(entry: ArchiveEntry): ArchiveEntry {
  if (entry.kind !== "link") return { ...entry, modifiedAt: undefined };
  const from = posix.dirname(`/${entry.path}`);
  const target = posix.relative(from, posix.resolve(from, entry.target)) || ".";
  return { kind: "link", path: entry.path, target };
}

/** A link stays a link if its target is packed too. Otherwise it becomes the file it points to. */
async function entryAt(
  tree: TaskTree,
  path: string,
  packed: ReadonlySet<string>,
): Promise<ArchiveEntry> {
  const { root } = tree;
  const found = await tree.lstat(path);
  const modifiedAt = modifiedAtOf(found);
  if (found.isDirectory())
    return { kind: "directory", path, closedBits: closedBitsOf(found.mode), modifiedAt };
  if (found.isFile()) return fileAt(tree, path, found.mode, "changed while it was being packed");
  if (!found.isSymbolicLink()) throw refused(path, "is a pipe, a socket or a device");
  const written = await tree.at(path, linkTarget);
  const onDisk = linksBelow(root);
  const kept = resolveLink(root, path, written, (step) => (packed.has(step) ? onDisk(step) : null));
  if (kept && packed.has(kept.destination))
    return { kind: "link", path, target: kept.target, modifiedAt };
  const destination = resolveLink(root, path, written, onDisk)?.destination;
  if (destination === undefined) throw refused(path, "is a link that leaves the task's directory");
  const behind = await ifAccessible(root, lstatBelow(root, join(root, destination)));
  if (behind?.isFile() !== true && packed.has(destination)) {
    // Its text leads through a directory that the reader will not have.
    const target = posix.relative(posix.dirname(`/${path}`), `/${destination}`) || ".";
    return { kind: "link", path, target, modifiedAt };
  }
  const why = "is a link that does not lead to a file in the task's directory";
  return fileAt(tree, path, behind?.isFile() === true ? behind.mode : 0, why);
}

async function fileAt(
  tree: TaskTree,
  path: string,
  mode: number,
  whyNot: string,
): Promise<ArchiveEntry> {
  // The checks of a download: a process that the task left behind may be swapping in links.
  const file = await openVisited(tree, path);
  if (file?.kind !== "file") throw refused(path, whyNot);
  const { sizeBytes, read } = file;
  const modifiedAt = modifiedAtOf({ mtimeMs: file.modifiedAt });
  return { kind: "file", path, sizeBytes, ...accessOf(mode), modifiedAt, read };
}

async function reading<T>(root: string, path: string, read: Promise<T>): Promise<T> {
  try {
    return await read;
  } catch (error) {
    if (error instanceof BlanketError) throw error;
    if (errnoOf(error) === "EACCES") throw refused(path, "is not readable by the node's user");
    throw diskFault(error, join(root, shownName(path)));
  }
}

function refused(path: string, why: string): BlanketError {
  const shown = shownName(path).slice(0, limits.omissionCharsMax) || ".";
  const message = `${shown} ${why}; replace it with a regular file, or leave it out.`;
  return new BlanketError("FILE_UNKNOWN", message, { path: shown });
}
