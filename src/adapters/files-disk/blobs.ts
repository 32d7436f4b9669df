import { createHash, randomUUID } from "node:crypto";
import { statSync, unlinkSync } from "node:fs";
import { mkdir, open, readdir, rename, rm, stat, utimes, type FileHandle } from "node:fs/promises";
import { dirname, join } from "node:path";

import { syncPath } from "../../archive/sync-path.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import type { Slice } from "../../core/task/file-reference.ts";
import type { Clock } from "../../ports/clock.ts";
import type { StoredBlob } from "../../ports/files.ts";
import type { Log } from "../../ports/log.ts";
import { diskFault } from "./fault.ts";

/** Content-addressed uploads: `<2 hex>/<sha256>`, or `incoming/` while they are being received. */
export interface Blobs {
  pathOf(sha256: string): string;
  store(chunks: AsyncIterable<Uint8Array>, bytesMax: number): Promise<StoredBlob>;
  has(sha256: string): Promise<boolean>;
  keep(sha256: string): Promise<number | undefined>;
  release(sha256: string): Promise<void>;
  read(sha256: string, slice?: Slice): AsyncIterable<Uint8Array>;
  prune(isNeeded: (sha256: string) => boolean): Promise<void>;
}

/** How long an upload is kept before a submission must refer to it. */
const graceMs = 3_600_000;
/** How long a superseded blob is kept, for a node that has not heard of its successor. */
const releasedGraceMs = 180_000;
const blobName = /^[0-9a-f]{64}$/;

export function createBlobs(
  { log, clock }: { readonly log: Log; readonly clock: Clock },
  directory: string,
): Blobs {
  const incoming = join(directory, "incoming");
  /** Monotonic time at which this process stored each blob, so a clock jump cannot expire it. */
  const recent = new Map<string, number>();

  function pathOf(sha256: string): string {
    return join(directory, sha256.slice(0, 2), sha256);
  }

  async function store(chunks: AsyncIterable<Uint8Array>, bytesMax: number): Promise<StoredBlob> {
    const path = join(incoming, randomUUID());
    const handle = await guarded(incoming, () => openNew(path));
    try {
      const stored = await receive(handle, path, chunks, bytesMax);
      await guarded(path, () => handle.datasync());
      recent.set(stored.sha256, clock.monotonic());
      await guarded(directory, () => moveIn(path, pathOf(stored.sha256)));
      return stored;
    } finally {
      await handle.close();
      await rm(path, { force: true }).catch((error: unknown) => warn(path, error));
    }
  }

  async function prune(isNeeded: (sha256: string) => boolean): Promise<void> {
    for (const [sha256, storedAt] of recent) {
      if (clock.monotonic() - storedAt > graceMs) recent.delete(sha256);
    }
    for (const name of await namesIn(directory)) {
      const below = join(directory, name);
      for (const file of await namesIn(below)) {
        if (blobName.test(file) && (recent.has(file) || isNeeded(file))) continue;
        if (await isOld(clock, join(below, file))) discard(below, file);
      }
    }
  }

  /** Synchronous, so that the same content cannot be uploaded again between check and unlink. */
  function discard(below: string, file: string): void {
    if (recent.has(file)) return;
    try {
      unlinkSync(join(below, file));
    } catch (error) {
      warn(join(below, file), error);
    }
  }

  /** Treats the blob as if it had been stored `ageMs` ago. */
  function protect(sha256: string, ageMs: number): Promise<number | undefined> {
    const remember = () => recent.set(sha256, clock.monotonic() - ageMs);
    return keep(pathOf(sha256), clock.now() - ageMs, remember);
  }

  function warn(path: string, error: unknown): void {
    log.warn("failed to delete an unused upload", { path, errno: errnoOf(error) });
  }

  return {
    pathOf,
    store,
    keep: (sha256) => protect(sha256, 0),
    release: async (sha256) => void (await protect(sha256, graceMs - releasedGraceMs)),
    prune,
    has: async (sha256) => (await stat(pathOf(sha256)).catch(() => undefined)) !== undefined,
    read: (sha256, slice) => readFrom(pathOf(sha256), slice),
  };
}

function keep(path: string, storedAt: number, protect: () => void): Promise<number | undefined> {
  return guarded(path, async () => {
    // Synchronous, so that the blob cannot be pruned between the check and its protection.
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined) return undefined;
    protect();
    // The modification time carries the protection across a restart.
    const time = new Date(storedAt);
    await utimes(path, time, time);
    return found.size;
  });
}

async function isOld(clock: Clock, path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined);
  return found !== undefined && found.isFile() && clock.now() - found.mtimeMs > graceMs;
}

async function* readFrom(path: string, slice?: Slice): AsyncGenerator<Uint8Array> {
  const handle = await guarded(path, () => open(path));
  yield* handle.createReadStream(slice && { start: slice[0], end: slice[1] - 1 });
}

async function receive(
  handle: FileHandle,
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
): Promise<StoredBlob> {
  const hash = createHash("sha256");
  let sizeBytes = 0;
  for await (const chunk of chunks) {
    sizeBytes += chunk.length;
    if (sizeBytes > bytesMax) {
      throw new BlanketError(
        "UPLOAD_TOO_LARGE",
        `the uploaded file exceeds the limit of ${bytesMax} bytes; raise upload_bytes_max, or have the task download the file itself.`,
        { bytesMax },
      );
    }
    hash.update(chunk);
    await guarded(path, () => writeAll(handle, chunk));
  }
  return { sha256: hash.digest("hex"), sizeBytes };
}

async function writeAll(handle: FileHandle, chunk: Uint8Array): Promise<void> {
  for (let done = 0; done < chunk.length;) {
    const { bytesWritten } = await handle.write(chunk, done);
    done += bytesWritten;
  }
}

async function openNew(path: string): Promise<FileHandle> {
  try {
    return await open(path, "wx");
  } catch (error) {
    if (errnoOf(error) !== "ENOENT") throw error;
    await mkdir(dirname(path), { recursive: true });
    return await open(path, "wx");
  }
}

/**
 * Durably renames a synced file to its final name. An existing copy is overwritten, which refreshes
 * its modification time and leaves no gap in which it could be pruned.
 */
async function moveIn(from: string, to: string): Promise<void> {
  const made = await mkdir(dirname(to), { recursive: true });
  await rename(from, to);
  await syncPath(dirname(to));
  if (made !== undefined) await syncPath(dirname(made));
}

async function namesIn(path: string): Promise<readonly string[]> {
  try {
    return await readdir(path);
  } catch (error) {
    if (errnoOf(error) === "ENOENT" || errnoOf(error) === "ENOTDIR") return [];
    throw diskFault(error, path);
  }
}

async function guarded<T>(path: string, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    throw diskFault(error, path);
  }
}
