import { invalidArchive } from "./tar-fields.ts";

/** Reads a byte stream in pieces. `exactly` and `upTo` throw if the stream ends early. */
export interface Taker {
  exactly(bytes: number): Promise<Uint8Array>;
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
  let there: Uint8Array = new Uint8Array();
  let position = 0;

  async function upTo(bytesMax: number): Promise<Uint8Array> {
    while (there.length === 0) {
      const next = await iterator.next();
      if (next.done === true) throw invalidArchive("unexpected end of file");
      there = next.value;
    }
    const taken = there.subarray(0, bytesMax);
    there = there.subarray(bytesMax);
    position += taken.length;
    return taken;
  }

  return {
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
      for (;;) {
        const at = there.findIndex((byte) => byte !== 0);
        there = there.subarray(at === -1 ? there.length : at);
        if (at !== -1) return true;
        const next = await iterator.next();
        if (next.done === true) return false;
        there = next.value;
      }
    },
    async close() {
      await iterator.return?.();
    },
  };
}
