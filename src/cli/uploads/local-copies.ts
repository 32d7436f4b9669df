// `--get` takes the inputs that a task has not changed from the files that were just uploaded.

import { lstatSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";

import { bytesOf } from "../../archive/name-bytes.ts";
import type { TarEntry, TarFile } from "../../archive/read-tar.ts";
import { createTaker } from "../../archive/taker.ts";
import type { Client } from "../../client/client.ts";
import type { Copies } from "../../client/files/download.ts";
import { cached } from "../../client/uploads/file-cache.ts";
import {
  isExecutable,
  type LocalFile,
  readUnchanged,
  seenOf,
  type SentFile,
} from "../../client/uploads/local-file.ts";
import { BlanketError, orUndefined } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { uploadPrefixChars } from "../../core/task/results.ts";

/** The uploaded files, by their path in the task's directory. */
export type Sent = ReadonlyMap<string, SentFile>;

export interface LocalCopies extends Copies {
  /** The sizes of the files that the directory already has, by their path. They are not saved. */
  readonly kept: ReadonlyMap<string, number>;
}

export function createLocalCopies(client: Client, sent: Sent, directory: string): LocalCopies {
  const kept = new Map<string, number>();

  async function download(id: string, entry: Named): Promise<TarFile> {
    const bytes = await client.resultFile(id, entry.name);
    if (bytes !== undefined) return withContent(entry, bytes.sizeBytes, bytes);
    const message = `${shownName(entry.name)} is no longer a file; download the task again.`;
    throw new BlanketError("DOWNLOAD_FAILED", message);
  }

  async function* complete(entries: AsyncIterable<TarEntry>, id: string, folder = "") {
    for await (const entry of entries) {
      if (!("upload" in entry)) {
        yield entry;
        continue;
      }
      const [file, path] = [sent.get(entry.name), join(folder, entry.name)];
      // The same content can also be an input at another path.
      if (file === undefined || prefixOf(file) !== entry.upload || !isUnchanged(file))
        yield await download(id, entry);
      else if (await hasCopy(directory, path, file, entry))
        kept.set(`${directory}/${path}`, file.seen.size);
      else yield withContent(entry, file.seen.size, readUnchanged(file.path, file.seen));
    }
  }

  return { have: [...new Set([...sent.values()].map(prefixOf))], kept, complete };
}

function prefixOf({ upload }: SentFile): string {
  return upload.slice(0, uploadPrefixChars);
}

type Named = Pick<TarFile, "name" | "closedBits"> & { readonly isExecutable?: boolean };

function withContent(entry: Named, sizeBytes: number, chunks: AsyncIterable<Uint8Array>): TarFile {
  const { name, closedBits = 0 } = entry;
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
    sizeBytes,
    pieces: pieces(),
  };
}

function isUnchanged({ path, seen }: LocalFile): boolean {
  return isDeepStrictEqual(
    seen,
    orUndefined(() => seenOf(statSync(bytesOf(path)))),
  );
}

/** Whether `path` in the directory is the file that a download would leave there. */
async function hasCopy(
  directory: string,
  path: string,
  file: LocalFile,
  { isExecutable: wanted = false, closedBits = 0 }: Named,
): Promise<boolean> {
  const place = join(directory, path);
  const found = orUndefined(() => lstatSync(bytesOf(place)));
  if (!found?.isFile() || found.size !== file.seen.size) return false;
  if (isExecutable(found) !== wanted || (found.mode & closedBits) !== 0) return false;
  // A download replaces a link to a directory, and what is behind it would then be missing.
  for (let above = dirname(path); above !== "."; above = dirname(above)) {
    if (lstatSync(bytesOf(join(directory, above))).isSymbolicLink()) return false;
  }
  const copy = { path: place, seen: seenOf(found) };
  if (isDeepStrictEqual(copy.seen, file.seen)) return true;
  const compare = async () => String(await isEqual(file, copy));
  return (await cached("equal", [file, copy], compare).catch(() => "false")) === "true";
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
