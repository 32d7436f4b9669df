import { invalidArchive } from "./tar-fields.ts";

/** Reads a byte stream in pieces. `exactly` and `upTo` throw if the stream ends early. */
export interface Taker {
  exactly(bytes: number): Promise<Uint8Array>;
  /** Like `exactly`, if the bytes have arrived in one chunk. Otherwise it takes nothing. */
  ready(bytes: number): Uint8Array | undefined;
  /** Returns between 1 and `bytesMax` bytes. */
  upTo(bytesMax: number): Promise<Uint8Array>;
  /** Skips to the next byte that is not zero. Returns false if the stream ends first. */
  skipZeros(): Promise<boolean>;
  /** The number of bytes that `exactly` and `upTo` have returned. */
  position(): number;
  close(): Promise<void>;
}

export function createTaker(source: AsyncIterable<Uint8Array>): Taker {
  const iterator = source[Symbol.asyncIterator]();
  let chunk: Uint8Array = new Uint8Array();
  let at = 0;
  let position = 0;

  function take(bytes: number): Uint8Array {
    const taken = new Uint8Array(chunk.buffer, chunk.byteOffset + at, bytes);
    at += bytes;
    position += bytes;
    return taken;
  }

  /** Returns false at the end of the stream. */
  async function nextChunk(): Promise<boolean> {
    const next = await iterator.next();
    if (next.done === true) return false;
    chunk = next.value;
    at = 0;
    return true;
  }

  async function upTo(bytesMax: number): Promise<Uint8Array> {
    while (at === chunk.length) {
      if (!(await nextChunk())) throw invalidArchive("unexpected end of file");
    }
    return take(Math.min(bytesMax, chunk.length - at));
  }

  return {
    ready: (bytes) => (bytes <= chunk.length - at ? take(bytes) : undefined),
    upTo,
    position: () => position,
    async exactly(bytes) {
      const parts: Uint8Array[] = [];
      for (let left = bytes; left > 0;) {
        const part = await upTo(left);
        parts.push(part);
        left -= part.length;
      }
      return parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts);
    },
    async skipZeros() {
      do {
        while (at < chunk.length && chunk[at] === 0) at += 1;
        if (at < chunk.length) return true;
      } while (await nextChunk());
      return false;
    },
    async close() {
      await iterator.return?.();
    },
  };
}
