import { statSync, unlinkSync, utimesSync } from "node:fs";
import { mkdir, open, readdir, rename, stat } from "node:fs/promises";
import { dirname, join } from "node:path";

import { syncPath } from "../../../archive/sync-path.ts";
import { errnoOf } from "../../../core/errors.ts";
import type { Slice } from "../../../core/task/file-reference.ts";
import type { Clock } from "../../../ports/clock.ts";
import type { BlobFiles } from "../../../ports/files.ts";
import type { Log } from "../../../ports/log.ts";
import { guarded, ifExists } from "../fault.ts";
import { roomAt } from "../room.ts";
import { createArrivals } from "./arrivals.ts";
import { createChecks } from "./checks.ts";
import { readChunks } from "./read-chunks.ts";

/** Content-addressed uploads: `<2 hex>/<sha256>`, or `incoming/` while they are being received. */
export interface Blobs extends BlobFiles {
  pathOf(sha256: string): string;
}

interface BlobsDeps {
  readonly log: Log;
  readonly clock: Clock;
}

/** How long an upload is kept before a submission must refer to it. */
const graceMs = 3_600_000;
/** How long a superseded blob is kept, for a node that has not heard of its successor. */
const releasedGraceMs = 180_000;
const blobName = /^[0-9a-f]{64}$/;

export function createBlobs({ log, clock }: BlobsDeps, directory: string): Blobs {
  const pathOf = (sha256: string): string => join(directory, sha256.slice(0, 2), sha256);
  /** Monotonic time at which this process stored each blob, so a clock jump cannot expire it. */
  const recent = new Map<string, number>();
  const checks = createChecks(clock, pathOf);
  const arrivals = createArrivals(join(directory, "incoming"), {
    pathOf,
    async accept(path, { sha256 }) {
      recent.set(sha256, clock.monotonic());
      await guarded(directory, () => moveIn(path, pathOf(sha256), () => checks.trust(sha256)));
    },
  });

  /** Treats the blob as if it had been stored `ageMs` ago. */
  function protect(sha256: string, ageMs: number): Promise<number | undefined> {
    const path = pathOf(sha256);
    return guarded(path, async () => {
      // Synchronous, so that the blob cannot be pruned between the check and its protection.
      const sizeBytes = sizeOf(path);
      if (sizeBytes === undefined) return undefined;
      recent.set(sha256, clock.monotonic() - ageMs);
      // The modification time carries the protection across a restart.
      const time = new Date(clock.now() - ageMs);
      checks.across(sha256, () => utimesSync(path, time, time));
      return sizeBytes;
    });
  }

  return {
    pathOf,
    storeBlob: arrivals.receive,
    hasBlob: (name) => guarded(pathOf(name), async () => sizeOf(pathOf(name)) !== undefined),
    async checkBlob(sha256) {
      // Whoever reads the blob next reports why it cannot be read.
      const isIntact = await checks
        .isIntact(sha256)
        .catch(() => sizeOf(pathOf(sha256)) !== undefined || undefined);
      if (isIntact !== false) return isIntact === true;
      log.warn("deleted a damaged copy of an upload", { path: pathOf(sha256) });
      discard(log, pathOf(sha256));
      return false;
    },
    heldBytes: (name) => sizeOf(pathOf(name)) ?? arrivals.partialBytes(name),
    isArriving: arrivals.isArriving,
    spareBytes: () => roomAt(directory),
    keepBlob: (sha256) => protect(sha256, 0),
    releaseBlob: async (sha256) => void (await protect(sha256, graceMs - releasedGraceMs)),
    readBlob: (sha256, slice) =>
      (sizeOf(pathOf(sha256)) === undefined && arrivals.follow(sha256, slice)) ||
      readFrom(pathOf(sha256), slice),
    pruneBlobs(isNeeded) {
      checks.expire();
      return prune({ log, clock }, directory, recent, isNeeded);
    },
  };
}

async function prune(
  { log, clock }: BlobsDeps,
  directory: string,
  recent: Map<string, number>,
  isNeeded: (sha256: string) => boolean,
): Promise<void> {
  for (const [sha256, storedAt] of recent) {
    if (clock.monotonic() - storedAt > graceMs) recent.delete(sha256);
  }
  for (const name of await namesIn(directory)) {
    for (const file of await namesIn(join(directory, name))) {
      const isBlob = name !== "incoming" && blobName.test(file);
      if (isBlob && (recent.has(file) || isNeeded(file))) continue;
      const path = join(directory, name, file);
      if ((await isOld(clock, path)) && !recent.has(file)) discard(log, path);
    }
  }
}

/** Synchronous, so that the same content cannot be uploaded again between check and unlink. */
function discard(log: Log, path: string): void {
  try {
    unlinkSync(path);
  } catch (error) {
    if (errnoOf(error) !== "ENOENT")
      log.warn("failed to delete an unused upload", { path, errno: errnoOf(error) });
  }
}

function sizeOf(path: string): number | undefined {
  return statSync(path, { throwIfNoEntry: false })?.size;
}

async function isOld(clock: Clock, path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined);
  return found !== undefined && found.isFile() && clock.now() - found.mtimeMs > graceMs;
}

async function* readFrom(path: string, slice?: Slice): AsyncGenerator<Uint8Array> {
  const handle = await guarded(path, () => open(path));
  try {
    yield* readChunks(handle, slice?.[0], slice?.[1]);
  } finally {
    await handle.close();
  }
}

/**
 * Durably renames a synced file to its final name. An existing copy is overwritten, which refreshes
 * its modification time and leaves no gap in which it could be pruned.
 */
async function moveIn(from: string, to: string, onMoved: () => void): Promise<void> {
  const made = await mkdir(dirname(to), { recursive: true });
  await rename(from, to);
  onMoved();
  await syncPath(dirname(to));
  if (made !== undefined) await syncPath(dirname(made));
}

async function namesIn(path: string): Promise<readonly string[]> {
  return (await ifExists(path, readdir(path))) ?? [];
}
