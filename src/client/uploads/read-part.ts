import { freeBuffers } from "../../archive/free-buffers.ts";
import { tarFrom } from "../../archive/pack.ts";
import { blockBytes, paddingBytes, tarHeader } from "../../archive/tar-header.ts";
import { readUnchangedInto, type TreeEntry } from "./local-file.ts";

const chunkBytes = 256 * 1024;

/**
 * The same bytes as `tarFrom`, with small files read straight into large chunks. A chunk for each
 * header and file would cost more than reading the file.
 */
export async function* readPart(
  entries: readonly TreeEntry[],
  start = 0,
): AsyncGenerator<Uint8Array> {
  if (start > 0) return yield* tarFrom(entries, start);
  let chunk = Buffer.alloc(0);
  let filled = 0;

  /** Yields what the chunk has so far. Its remainder stays in use. */
  function* flush(): Generator<Uint8Array> {
    const full = chunk.subarray(0, filled);
    chunk = chunk.subarray(filled);
    filled = 0;
    freeBuffers(full);
    if (full.length > 0) yield full;
  }

  for (const entry of entries) {
    const header = tarHeader(entry);
    const sizeBytes = entry.kind === "file" ? entry.sizeBytes : 0;
    const small = sizeBytes > 0 && sizeBytes <= chunkBytes / 2 ? entry.local : undefined;
    // The extra block has room for the padding, and for the byte that reveals a longer file.
    const neededBytes = header.length + (small ? sizeBytes : 0) + blockBytes;
    if (filled + neededBytes > chunk.length) {
      yield* flush();
      chunk = Buffer.alloc(Math.max(chunkBytes, neededBytes));
    }
    chunk.set(header, filled);
    filled += header.length;
    if (small) {
      readUnchangedInto(small, chunk, filled);
      filled += sizeBytes;
    } else if (entry.kind === "file" && sizeBytes > 0) {
      yield* flush();
      yield* entry.read();
    }
    filled += paddingBytes(sizeBytes);
  }
  yield* flush();
  yield new Uint8Array(2 * blockBytes);
}
