import { statSync, unlinkSync, utimesSync } from "node:fs";
import { mkdir, open, readdir, rename, stat } from "node:fs/promises";
import { dirname, join } from "node:path";

import { syncPath } from "../../../archive/sync-path.ts";
import { errnoOf } from "../../../core/errors.ts";
import {
  blobGraceMs as graceMs,
  type BlobUses,
  createBlobUses,
} from "../../../core/output/blob-uses.ts";
import type { Slice } from "../../../core/spec/file-reference.ts";
import type { Clock } from "../../../ports/clock.ts";
import type { BlobFiles, UnusedBlobs } from "../../../ports/files.ts";
import type { Log } from "../../../ports/log.ts";
import { guarded, ifExists } from "../fault.ts";
import { roomAt } from "../room.ts";
import { blockBytes } from "../used-below.ts";
import { createArrivals } from "./arrivals.ts";
import { createChecks } from "./checks.ts";
import { readChunks } from "./read-chunks.ts";

/** Content-addressed uploads: `<2 hex>/<sha256>`, or `incoming/` while they are being received. */
export interface Blobs extends BlobFiles {
  pathOf(sha256: string): string;
  /** The blob was copied into a task's directory. */
  notePlaced(sha256: string): void;
}

interface BlobsDeps {
  readonly log: Log;
  readonly clock: Clock;
}

/** How long a released blob is kept, for a reader that is about to open it. */
const releasedGraceMs = 180_000;
const blobName = /^[0-9a-f]{64}$/;

export function createBlobs({ log, clock }: BlobsDeps, directory: string): Blobs {
  const pathOf = (sha256: string): string => join(directory, sha256.slice(0, 2), sha256);
  /** Monotonic time at which this process stored each blob, so a clock jump cannot expire it. */
  const recent = new Map<string, number>();
  const uses = createBlobUses();
  const dropSettledBlobs = () => dropSettled(log, uses, pathOf);
  const checks = createChecks(clock, pathOf);
  const arrivals = createArrivals(join(directory, "incoming"), {
    pathOf,
    freeSpace: dropSettledBlobs,
    async accept(path, { sha256 }) {
      uses.stored(sha256);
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
      uses.kept(sha256);
      recent.set(sha256, clock.monotonic() - ageMs);
      // The modification time carries the protection across a restart.
      const time = new Date(clock.now() - ageMs);
      checks.across(sha256, () => utimesSync(path, time, time));
      return sizeBytes;
    });
  }

  const releaseBlob = async (name: string) => {
    await protect(name, graceMs - releasedGraceMs);
  };

  return {
    pathOf,
    storeBlob: arrivals.receive,
    hasBlob: (name) => guarded(pathOf(name), async () => sizeOf(pathOf(name)) !== undefined),
    checkBlob: (sha256) => keepIfIntact(log, pathOf(sha256), checks.isIntact(sha256)),
    heldBytes: (name) => sizeOf(pathOf(name)) ?? arrivals.partialBytes(name),
    isArriving: arrivals.isArriving,
    spareBytes: () => roomAt(directory) + sumOf(uses.droppable),
    keepBlob: (sha256) => protect(sha256, 0),
    releaseBlob,
    async dropBlob(sha256) {
      if (uses.isPromised(sha256)) return releaseBlob(sha256);
      discard(log, pathOf(sha256));
      recent.delete(sha256);
      uses.forget(sha256);
    },
    readBlob: (sha256, slice) =>
      (sizeOf(pathOf(sha256)) === undefined && arrivals.follow(sha256, slice)) ||
      readFrom(pathOf(sha256), slice),
    pruneBlobs(isNeeded) {
      checks.expire();
      return prune({ log, clock }, directory, { recent, uses }, isNeeded);
    },
    settleBlob: uses.settled,
    notePlaced: uses.placed,
    dropSettledBlobs,
  };
}

async function keepIfIntact(log: Log, path: string, check: Promise<boolean | undefined>) {
  // Whoever reads the blob next reports why it cannot be read.
  const isIntact = await check.catch(() => sizeOf(path) !== undefined || undefined);
  if (isIntact !== false) return isIntact === true;
  log.warn("deleted a damaged copy of an upload", { path });
  discard(log, path);
  return false;
}

async function prune(
  { log, clock }: BlobsDeps,
  directory: string,
  { recent, uses }: { readonly recent: Map<string, number>; readonly uses: BlobUses },
  isNeeded: (sha256: string) => boolean,
): Promise<UnusedBlobs> {
  for (const [sha256, storedAt] of recent) {
    if (clock.monotonic() - storedAt <= graceMs) continue;
    recent.delete(sha256);
    uses.forget(sha256);
  }
  const unused = { bytes: 0, keptForMs: 0 };
  for await (const { path, file, isBlob } of filesIn(directory)) {
    if (isBlob && isNeeded(file)) continue;
    const found = await stat(path).catch(() => undefined);
    if (found?.isFile() !== true || (isBlob && isNeeded(file))) continue;
    const storedAt = recent.get(file);
    const ageMs =
      storedAt === undefined ? clock.now() - found.mtimeMs : clock.monotonic() - storedAt;
    if (storedAt === undefined && ageMs > graceMs) {
      discard(log, path);
      continue;
    }
    const bytes = found.blocks * blockBytes;
    if (isBlob) uses.unused(file, bytes);
    unused.bytes += bytes;
    unused.keptForMs = Math.max(unused.keptForMs, graceMs - ageMs);
  }
  return unused;
}

async function* filesIn(directory: string) {
  for (const name of await namesIn(directory)) {
    for (const file of await namesIn(join(directory, name))) {
      const isBlob = name !== "incoming" && blobName.test(file);
      yield { path: join(directory, name, file), file, isBlob };
    }
  }
}

function dropSettled(log: Log, uses: BlobUses, pathOf: (sha256: string) => string): number {
  const bytes = sumOf(uses.droppable);
  for (const sha256 of uses.droppable.keys()) {
    discard(log, pathOf(sha256));
    uses.forget(sha256);
  }
  if (bytes > 0) log.info("deleted unused uploads early, because the disk is short", { bytes });
  return bytes;
}

function sumOf(sizes: ReadonlyMap<string, number>): number {
  return [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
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
