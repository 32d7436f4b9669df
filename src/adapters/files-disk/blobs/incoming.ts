import { createHash } from "node:crypto";
import { constants } from "node:fs";
import { mkdir, open, type FileHandle } from "node:fs/promises";
import { dirname } from "node:path";

import { freeBuffers } from "../../../archive/free-buffers.ts";
import { errnoOf } from "../../../core/errors.ts";
import { withoutZeros } from "../../../core/output/holes.ts";
import type { StoredBlob } from "../../../ports/files.ts";
import { readChunks } from "./read-chunks.ts";

/** A file that is being received. It is hashed and synced on the way. */
export interface Incoming {
  /** The bytes that it has taken. */
  sizeBytes(): number;
  /** The bytes that can be read back. */
  writtenBytes(): number;
  /** Takes the chunk at once, and resolves when there is room for the next. */
  append(chunk: Uint8Array): Promise<void>;
  /** Resolves when all of it is on disk. */
  finish(): Promise<StoredBlob>;
  close(): Promise<void>;
}

/** Chunks that arrive during a write are written together, up to this size. */
const queueBytesMax = 1024 * 1024;
/** Syncing on the way overlaps the disk with the network, and keeps the store's own syncs short. */
const syncEveryBytes = 32 * 1024 * 1024;

/** Opens a new file. With `isContinued`, it keeps what an earlier transfer left there. */
export async function openIncoming(
  path: string,
  isContinued: boolean,
  onWrite?: () => void,
): Promise<Incoming> {
  const handle = await openFile(path, isContinued ? 0 : constants.O_TRUNC);
  const hash = createHash("sha256");
  let sizeBytes = 0;
  try {
    for await (const chunk of isContinued ? readChunks(handle) : []) {
      hash.update(chunk);
      sizeBytes += chunk.length;
    }
  } catch (error) {
    await handle.close();
    throw error;
  }
  let [writtenBytes, syncedBytes] = [sizeBytes, sizeBytes];
  let queue: Uint8Array[] = [];
  // After a failure, both stay rejected. The kernel reports a failed sync only once.
  let [writing, syncing] = [Promise.resolve(), Promise.resolve()];

  async function writeQueue(): Promise<void> {
    const [chunks, end] = [queue, sizeBytes];
    queue = [];
    await extend(handle, chunks, writtenBytes);
    writtenBytes = end;
    onWrite?.();
    if (end - syncedBytes < syncEveryBytes) return;
    syncedBytes = end;
    await syncing;
    syncing = handle.datasync();
    syncing.catch(() => undefined);
  }

  return {
    sizeBytes: () => sizeBytes,
    writtenBytes: () => writtenBytes,
    async append(chunk) {
      freeBuffers(chunk);
      hash.update(chunk);
      sizeBytes += chunk.length;
      if (queue.push(chunk) === 1) {
        writing = writing.then(writeQueue);
        writing.catch(() => undefined);
      }
      if (sizeBytes - writtenBytes > queueBytesMax) await writing;
    },
    async finish() {
      await writing;
      await syncing;
      await handle.datasync();
      return { sha256: hash.digest("hex"), sizeBytes };
    },
    async close() {
      await writing.catch(() => undefined);
      await handle.close();
    },
  };
}

/**
 * Appends to a file of `start` bytes, and leaves holes for blocks of zeros. The file always gets
 * its full size, because readers and a later transfer go by that.
 */
async function extend(handle: FileHandle, chunks: Uint8Array[], start: number): Promise<void> {
  const runs: { readonly start: number; end: number; readonly chunks: Uint8Array[] }[] = [];
  let end = start;
  for (const chunk of chunks) {
    for (const { offset, bytes } of withoutZeros({ offset: end, bytes: chunk })) {
      const last = runs.at(-1);
      if (last?.end === offset) {
        last.chunks.push(bytes);
        last.end += bytes.length;
      } else runs.push({ start: offset, end: offset + bytes.length, chunks: [bytes] });
    }
    end += chunk.length;
  }
  for (const run of runs) await writeAll(handle, run.chunks, run.start);
  if (runs.at(-1)?.end !== end) await handle.truncate(end);
}

async function writeAll(handle: FileHandle, chunks: Uint8Array[], at: number): Promise<void> {
  const { bytesWritten } = await handle.writev(chunks, at);
  if (bytesWritten === chunks.reduce((sum, { length }) => sum + length, 0)) return;
  // The next write tells why this one was short.
  await writeAll(handle, [Buffer.concat(chunks).subarray(bytesWritten)], at + bytesWritten);
}

async function openFile(path: string, flag: number): Promise<FileHandle> {
  const flags = constants.O_RDWR | constants.O_CREAT | flag;
  try {
    return await open(path, flags);
  } catch (error) {
    if (errnoOf(error) !== "ENOENT") throw error;
    await mkdir(dirname(path), { recursive: true });
    return await open(path, flags);
  }
}
