import type { FileHandle } from "node:fs/promises";

import { freeBuffers } from "../../../archive/free-buffers.ts";

const chunkBytes = 256 * 1024;

/**
 * Reads up to `end`, or to the end of the file. The thread pool reads the next chunk while the
 * caller works on one. The handle stays open.
 */
export async function* readChunks(
  handle: FileHandle,
  start = 0,
  end = Infinity,
): AsyncGenerator<Uint8Array> {
  const last = Math.min(end, (await handle.stat()).size);
  function readAt(position: number) {
    if (position >= last) return undefined;
    const buffer = Buffer.allocUnsafeSlow(Math.min(chunkBytes, last - position));
    const read = handle.read(buffer, 0, buffer.length, position);
    // The caller may stop before it gets there.
    read.catch(() => undefined);
    return read;
  }
  for (let position = start, next = readAt(start); next !== undefined;) {
    const { buffer, bytesRead } = await next;
    if (bytesRead === 0) return;
    position += bytesRead;
    freeBuffers(buffer);
    next = readAt(position);
    yield buffer.subarray(0, bytesRead);
  }
}
