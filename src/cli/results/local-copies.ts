// `--get` takes the inputs that a task has not changed from the files that were just uploaded.

import { lstatSync } from "node:fs";
import { join, posix } from "node:path";

import type { Dated } from "../../archive/entry.ts";
import { innerPath } from "../../archive/local-name.ts";
import { localAccessOf } from "../../archive/local-script.ts";
import { bytesOf } from "../../archive/name-bytes.ts";
import type { TarEntry, TarFile } from "../../archive/read-tar.ts";
import { createTaker } from "../../archive/taker.ts";
import type { Client } from "../../client/client.ts";
import type { Copies } from "../../client/files/download.ts";
import { isGitObject, repositoryOf } from "../../client/files/git-files.ts";
import { cached } from "../../client/uploads/file-cache.ts";
import {
  type LocalFile,
  readUnchanged,
  seenOf,
  type SentFile,
} from "../../client/uploads/local-file.ts";
import { BlanketError, orUndefined } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { uploadPrefixChars } from "../../core/task/results.ts";
import { isAsSeen, isUnchanged, type Origins } from "./origins.ts";

/** What the tarball says of an entry. The umask and the local clock may change it on disk. */
export interface Arrival extends Dated {
  readonly kind: TarEntry["kind"];
  readonly isExecutable?: boolean;
  readonly closedBits?: number;
}

/** A result that the directory already has. */
export interface Kept extends Dated {
  readonly copy: LocalFile;
  readonly source: LocalFile;
}

export interface LocalCopies extends Copies {
  /** These are not saved. All paths are relative to the directory. */
  readonly kept: ReadonlyMap<string, Kept>;
  /** The inputs in place that the task still has. */
  readonly arrivals: ReadonlyMap<string, Arrival>;
  /** The folder of each task that was downloaded. It is empty unless the task is in a group. */
  readonly folders: ReadonlySet<string>;
  /** The kept files, and the inputs in place that the node knows to be unchanged. */
  readonly unsaved: { readonly files: number; readonly bytes: number };
}

type Named = Pick<TarFile, "name" | "closedBits" | "modifiedAt"> & {
  readonly isExecutable?: boolean;
};

export function createLocalCopies(
  client: Pick<Client, "resultFile">,
  { sent, inPlace }: Origins,
  directory: string,
): LocalCopies {
  const kept = new Map<string, Kept>();
  const arrivals = new Map<string, Arrival>();
  const folders = new Set<string>();
  const unsaved = { files: 0, bytes: 0 };

  /** Returns nothing if the file need not be saved. */
  async function fill(entry: Named, upload: string, id: string, path: string, item?: number) {
    const source = sent.get(entry.name);
    // The same content can also be an input at another path.
    if (source === undefined || prefixOf(source) !== upload)
      return download(client, id, entry, item);
    if (!inPlace.has(path)) {
      if (!isUnchanged(source)) return download(client, id, entry, item);
      const copy = await copyIn(directory, path, source, entry);
      if (copy === undefined)
        return withContent(entry, source.seen.size, readUnchanged(source.path, source.seen));
      kept.set(path, { copy, source, modifiedAt: entry.modifiedAt });
    }
    unsaved.files += 1;
    unsaved.bytes += source.seen.size;
    return undefined;
  }

  function note(entry: TarEntry, path: string): void {
    const { kind, modifiedAt } = entry;
    const access = kind === "file" && {
      isExecutable: entry.isExecutable,
      closedBits: entry.closedBits ?? 0,
    };
    arrivals.set(path, { kind, modifiedAt, ...access });
  }

  async function* complete(
    entries: AsyncIterable<TarEntry>,
    id: string,
    folder = "",
    item?: number,
  ) {
    folders.add(folder);
    for await (const entry of entries) {
      const name = entry.kind === "omissions" ? undefined : innerPath(entry.name);
      const path = name === undefined ? undefined : posix.join(folder, name);
      if (path !== undefined && inPlace.has(path)) note(entry, path);
      const isEmpty = path !== undefined && "upload" in entry;
      const whole = isEmpty ? await fill(entry, entry.upload, id, path, item) : entry;
      if (whole !== undefined) yield whole;
    }
  }

  const have = [...new Set([...sent.values()].map(prefixOf))];
  return { have, kept, arrivals, folders, unsaved, complete };
}

function prefixOf({ upload }: SentFile): string {
  return upload.slice(0, uploadPrefixChars);
}

async function download(
  client: Pick<Client, "resultFile">,
  id: string,
  entry: Named,
  item: number | undefined,
): Promise<TarFile> {
  const bytes = await client.resultFile(id, entry.name, undefined, false, item);
  if (bytes !== undefined) return withContent(entry, bytes.sizeBytes, bytes);
  const message = `${shownName(entry.name)} is no longer a file; download the task again.`;
  throw new BlanketError("DOWNLOAD_FAILED", message);
}

function withContent(entry: Named, sizeBytes: number, chunks: AsyncIterable<Uint8Array>): TarFile {
  const { name, closedBits = 0, modifiedAt } = entry;
  async function* pieces() {
    let offset = 0;
    for await (const bytes of chunks) {
      yield { offset, bytes };
      offset += bytes.length;
    }
  }
  return {
    kind: "file",
    name,
    isExecutable: entry.isExecutable === true,
    closedBits,
    modifiedAt,
    sizeBytes,
    pieces: pieces(),
  };
}

/** `path` in the directory, if that is the file that a download would leave there. */
async function copyIn(
  directory: string,
  path: string,
  file: LocalFile,
  entry: Named,
): Promise<LocalFile | undefined> {
  if (needsStaging(path, entry)) return undefined;
  const { isExecutable: wanted = false, closedBits = 0 } = entry;
  const place = join(directory, path);
  const found = orUndefined(() => lstatSync(bytesOf(place)));
  if (!found?.isFile() || found.size !== file.seen.size) return undefined;
  const { isExecutable } = localAccessOf(place, found.mode);
  if (isExecutable !== wanted || (found.mode & closedBits) !== 0) return undefined;
  // A download replaces a link to a directory, and what is behind it would then be missing.
  if (isBehindLink(directory, path)) return undefined;
  const copy = { path: place, seen: seenOf(found) };
  if (isAsSeen(found, file.seen) || isGitObject(path)) return copy;
  const compare = async () => String(await isEqual(file, copy));
  const answer = await cached("equal", [file, copy], compare).catch(() => "false");
  return answer === "true" ? copy : undefined;
}

/** A repository is replaced as a whole, and a time in the future moves with those of the others. */
function needsStaging(path: string, { modifiedAt = 0 }: Named): boolean {
  return (repositoryOf(path) !== undefined && !isGitObject(path)) || modifiedAt > Date.now();
}

/** Whether something other than a directory is in the place of one of the path's directories. */
export function isBehindLink(directory: string, path: string): boolean {
  for (let above = posix.dirname(path); above !== "."; above = posix.dirname(above)) {
    const found = orUndefined(() => lstatSync(bytesOf(join(directory, above))));
    if (!found?.isDirectory()) return true;
  }
  return false;
}

async function isEqual(a: LocalFile, b: LocalFile): Promise<boolean> {
  const other = createTaker(readUnchanged(b.path, b.seen));
  try {
    for await (const chunk of readUnchanged(a.path, a.seen)) {
      if (Buffer.compare(chunk, await other.exactly(chunk.length)) !== 0) return false;
    }
    return true;
  } finally {
    await other.close();
  }
}
