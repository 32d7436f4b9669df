import type { FileHandle } from "node:fs/promises";

import { freeBuffers } from "../../../archive/free-buffers.ts";

const chunkBytes = 256 * 1024;

/** Reads up to `end`, or to the end of the file. The handle stays open. */
export async function* readChunks(
  handle: FileHandle,
  start = 0,
  end = Infinity,
): AsyncGenerator<Uint8Array> {
  const last = Math.min(end, (await handle.stat()).size);
  for (let position = start; position < last;) {
    const buffer = Buffer.allocUnsafeSlow(Math.min(chunkBytes, last - position));
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    freeBuffers(buffer);
    yield buffer.subarray(0, bytesRead);
  }
}
