import { createHash } from "node:crypto";
import { rm } from "node:fs/promises";
import { join, posix } from "node:path";
import { buffer } from "node:stream/consumers";

import { innerPath } from "../../../archive/local-name.ts";
import { readTar, type TarEntry, type TarFile } from "../../../archive/read-tar.ts";
import { parseTimeList, type TimeList } from "../../../archive/time-list.ts";
import { unpackEntries } from "../../../archive/unpack.ts";
import { BlanketError } from "../../../core/errors.ts";
import { shownName } from "../../../core/file-name.ts";
import { limits } from "../../../core/limits.ts";
import type { HashedEntry } from "../../../core/output/match-tree.ts";
import { isReservedPath } from "../../../core/output/upload-path.ts";
import type { FileReference } from "../../../core/spec/file-reference.ts";
import type { TreeFile } from "../../../ports/files.ts";
import type { Blobs } from "../blobs/blobs.ts";

type Source = Pick<Blobs, "readBlob" | "hasBlob">;
type NamedEntry = Exclude<TarEntry, { kind: "omissions" }>;

/**
 * Unpacks the tree parts among `uploads` into a task's directory, which contains only the regular
 * files `placed`. The parts are untrusted. All of them are unpacked in one pass, so that no link
 * exists until the last file is written. Returns the upload that provides each file.
 * @throws UPLOAD_INVALID if any entry cannot be placed, FILE_UNKNOWN
 */
export async function unpackTrees(
  directory: string,
  uploads: readonly FileReference[],
  placed: ReadonlySet<string>,
  blobs: Source,
  closedBits?: Map<string, number>,
): Promise<ReadonlyMap<string, FileReference>> {
  const providers = new Map<string, FileReference>();
  const entries = winningEntries(directory, { uploads, placed, providers, closedBits }, blobs);
  const topOf = (link: string) => providers.get(link)?.path ?? ".";
  await unpackEntries(entries, directory, { isStrict: true, topOf });
  return providers;
}

interface Placing {
  readonly uploads: readonly FileReference[];
  readonly placed: ReadonlySet<string>;
  readonly providers: Map<string, FileReference>;
  /** Gets those of each file and directory, by path. */
  readonly closedBits: Map<string, number> | undefined;
}

/** Visits the uploads from last to first, because the last one that provides a file wins. */
export async function* winningEntries(
  directory: string,
  { uploads, placed, providers, closedBits }: Placing,
  blobs: Source,
): AsyncGenerator<NamedEntry> {
  let count = 0;
  const lists = new Map<string, FileReference>();
  const timesOf = createTimesReader(blobs);
  for (const upload of uploads.toReversed()) {
    if (upload.isTimes) {
      lists.set(upload.path, upload);
      continue;
    }
    if (!upload.unpack) {
      providers.set(upload.path, upload);
      continue;
    }
    for await (const entry of entriesOf(upload, await timesOf(lists.get(upload.path)), blobs)) {
      count += 1;
      if (count > limits.treeEntriesMax + uploads.length) throw tooManyEntries();
      if (entry.kind === "directory") {
        yield noted(entry, closedBits);
        continue;
      }
      if ((providers.get(entry.name) ?? upload) !== upload) continue;
      if (entry.kind === "hard-link" && providers.get(entry.target) !== upload) {
        throw refused(entry.name, "is a hard link to a file that its tar file does not provide");
      }
      if (placed.has(entry.name) && !providers.has(entry.name)) {
        await rm(join(directory, entry.name));
      }
      providers.set(entry.name, upload);
      yield noted(entry, closedBits);
    }
  }
}

function noted(entry: NamedEntry, closedBits: Placing["closedBits"]): NamedEntry {
  if (entry.kind === "file" || entry.kind === "directory")
    closedBits?.set(entry.name, (closedBits.get(entry.name) ?? 0) | (entry.closedBits ?? 0));
  return entry;
}

/** Holds one list at a time, which serves the consecutive parts of its tree. */
function createTimesReader(blobs: Source) {
  let last: { readonly list: FileReference; readonly times: TimeList } | undefined;
  return async (list: FileReference | undefined): Promise<TimeList | undefined> => {
    if (list === undefined) return undefined;
    if (last?.list === list) return last.times;
    await assertIsHere(list, blobs);
    // A longer one is cut, and so invalid.
    const blob = await buffer(blobs.readBlob(list.sha256, [0, limits.timeListBytesMax]));
    last = { list, times: await parseTimeList(blob) };
    return last.times;
  };
}

async function assertIsHere({ path, sha256 }: FileReference, blobs: Source): Promise<void> {
  if (await blobs.hasBlob(sha256)) return;
  const message = `the directory ${path} is no longer on this node; submit the task with it again.`;
  throw new BlanketError("FILE_UNKNOWN", message, { path });
}

/** A part's entries, named relative to the task's directory. */
async function* entriesOf(
  part: FileReference,
  times: TimeList | undefined,
  blobs: Source,
): AsyncGenerator<NamedEntry> {
  await assertIsHere(part, blobs);
  // An empty tree has no entry that would create its root.
  yield { kind: "directory", name: part.path, modifiedAt: times?.get("") };
  for await (const entry of readPart(blobs.readBlob(part.sha256))) {
    const inner = innerPath(entry.name);
    if (inner === undefined) throw refused(entry.name, "is outside the directory");
    const name = posix.join(part.path, inner);
    if (isReservedPath(name)) throw refused(name, "is reserved by Blanket");
    if (entry.kind === "link" && (inner === "" || entry.target.startsWith("/"))) {
      throw refused(name, "is a link that points outside the directory");
    }
    const modifiedAt = times?.get(inner) ?? entry.modifiedAt;
    if (entry.kind !== "hard-link") yield { ...entry, name, modifiedAt };
    else yield { ...entry, name, target: posix.join(part.path, entry.target) };
  }
}

async function* readPart(...args: Parameters<typeof readTar>): AsyncGenerator<NamedEntry> {
  try {
    for await (const entry of readTar(...args)) if (entry.kind !== "omissions") yield entry;
  } catch (error) {
    if (!(error instanceof BlanketError) || error.code !== "UPLOAD_INVALID") throw error;
    const message =
      'an upload with "unpack" is not a complete, uncompressed tar file; create it with `tar cf`.';
    throw new BlanketError("UPLOAD_INVALID", message, {}, error);
  }
}

/** See `Files.listTree` and `Files.hashTree`. */
export async function listTree(
  bytes: AsyncIterable<Uint8Array>,
  isHashed = false,
): Promise<readonly HashedEntry[]> {
  const entries: (readonly [NamedEntry, string])[] = [];
  const offsets = [0];
  for await (const entry of readPart(bytes, (end) => offsets.push(end))) {
    const content = isHashed ? await hashOf(entry) : "";
    if (entries.push([entry, content]) > limits.treeEntriesMax) throw tooManyEntries();
  }
  return entries.map(([{ name, kind }, content], place) => ({
    path: innerPath(name) ?? "",
    isDirectory: kind === "directory",
    slice: [offsets[place] ?? 0, offsets[place + 1] ?? 0],
    content,
  }));
}

async function hashOf(entry: NamedEntry): Promise<string> {
  if (entry.kind !== "file") return "target" in entry ? `${entry.kind}:${entry.target}` : "";
  const hash = createHash("sha256");
  for await (const chunk of contentOf(entry)) hash.update(chunk);
  return hash.digest("hex") + (entry.isExecutable ? "x" : "");
}

/** Finds a regular file in a part. A tar file has no index, so each `read` searches again. */
export async function openInTree(
  bytes: () => AsyncIterable<Uint8Array>,
  path: string,
): Promise<TreeFile | undefined> {
  const isWanted = (entry: NamedEntry): entry is TarFile =>
    entry.kind === "file" && innerPath(entry.name) === path;
  async function* read(): AsyncGenerator<Uint8Array> {
    for await (const entry of readPart(bytes())) {
      if (isWanted(entry)) return yield* contentOf(entry);
    }
  }
  for await (const entry of readPart(bytes())) {
    if (isWanted(entry)) return { sizeBytes: entry.sizeBytes, read };
  }
  return undefined;
}

/** Fills the holes of a sparse file with zeros. */
export async function* contentOf({ pieces, sizeBytes }: TarFile): AsyncGenerator<Uint8Array> {
  let position = 0;
  for await (const { offset, bytes } of pieces) {
    yield* zeros(offset - position);
    yield bytes;
    position = offset + bytes.length;
  }
  yield* zeros(sizeBytes - position);
}

function* zeros(count: number): Generator<Uint8Array> {
  const chunkBytes = 64 * 1024;
  for (let left = count; left > 0; left -= chunkBytes) {
    yield new Uint8Array(Math.min(left, chunkBytes));
  }
}

function refused(name: string, why: string): BlanketError {
  const message = `the uploaded entry ${shownName(name).slice(0, limits.omissionCharsMax)} ${why}; remove it from the upload.`;
  return new BlanketError("UPLOAD_INVALID", message);
}

function tooManyEntries(): BlanketError {
  const message = `the uploaded directories have more than ${limits.treeEntriesMax} entries; pack some into an archive that the task unpacks.`;
  return new BlanketError("UPLOAD_INVALID", message);
}
