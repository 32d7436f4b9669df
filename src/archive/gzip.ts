// Writes gzip (RFC 1952) in independent blocks, as pigz does, so that data that does not compress
// can pass unchanged. zlib takes 25 s for each GB of it. Equal input gives equal output.

import { promisify } from "node:util";
import { constants, crc32, deflateRaw, deflateRawSync } from "node:zlib";

import { freeBuffers } from "./free-buffers.ts";

/** Without a name or a time, made on Unix. */
const header = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3]);
/** The most that a stored block can hold (RFC 1951, 3.2.4). */
const storedBytesMax = 0xffff;
const blockBytes = 4 * storedBytesMax;
const sampleBytes = 4096;
/** Model weights shrink by a tenth, which is not worth the time. */
const worthwhileRatio = 0.8;

const deflate = promisify(deflateRaw);
/** A sync flush ends at a byte boundary, so another block can follow. */
const options = { level: 1, finishFlush: constants.Z_SYNC_FLUSH, chunkSize: 64 * 1024 };

export async function* gzipped(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let [crc, sizeBytes] = [0, 0];
  for await (const block of blocksOf(bytes)) {
    const parts = compresses(block) ? [await deflate(block, options)] : stored(block);
    yield Buffer.concat(sizeBytes === 0 ? [header, ...parts] : parts);
    freeBuffers(block);
    crc = crc32(block, crc);
    sizeBytes += block.length;
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(crc);
  trailer.writeUInt32LE(sizeBytes % 2 ** 32, 4);
  yield Buffer.concat([...(sizeBytes === 0 ? [header] : []), storedHeader(0, true), trailer]);
}

/** A block is valid until the next one is requested. */
async function* blocksOf(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const block = Buffer.allocUnsafeSlow(blockBytes);
  let filled = 0;
  for await (const chunk of bytes) {
    for (let rest = chunk; rest.length > 0;) {
      const part = rest.subarray(0, blockBytes - filled);
      block.set(part, filled);
      rest = rest.subarray(part.length);
      filled = (filled + part.length) % blockBytes;
      if (filled === 0) yield block;
    }
  }
  if (filled > 0) yield block.subarray(0, filled);
}

function compresses(block: Uint8Array): boolean {
  if (block.length < blockBytes) return true;
  const sample = block.subarray(blockBytes / 2, blockBytes / 2 + sampleBytes);
  const { length } = deflateRawSync(sample, { level: 1, windowBits: 12, memLevel: 5 });
  return length < worthwhileRatio * sampleBytes;
}

function stored(block: Uint8Array): readonly Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (let at = 0; at < block.length; at += storedBytesMax) {
    const part = block.subarray(at, at + storedBytesMax);
    parts.push(storedHeader(part.length), part);
  }
  return parts;
}

function storedHeader(length: number, isLast = false): Uint8Array {
  return Uint8Array.of(Number(isLast), length, length >> 8, ~length, ~length >> 8);
}
