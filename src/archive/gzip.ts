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

/** Tar headers are mostly runs of zeros. Between data that is stored, only those are compressed. */
const shortestRun = Buffer.alloc(64);
const runBytesMax = 1024;
const deflatedRuns = new Map<number, Uint8Array>();

const deflate = promisify(deflateRaw);
/** A sync flush ends at a byte boundary, so another block can follow. */
const options = { level: 1, finishFlush: constants.Z_SYNC_FLUSH, chunkSize: 64 * 1024 };

/** Most tasks leave less. For so little, the thread pool and large buffers cost more than zlib. */
const smallBytes = 16 * 1024;
const smallOptions = { ...options, chunkSize: 2 * 1024, windowBits: 12, memLevel: 4 };

/** Random bytes in base64 shrink to three quarters, and a search for repeats gains nothing more. */
const base64Ratio = 0.73;

type Bytes = AsyncIterable<Uint8Array>;

export function gzipped(bytes: Bytes): AsyncGenerator<Uint8Array> {
  return framed(bytes, (block) => {
    if (block.length <= smallBytes) return deflateRawSync(block, smallOptions);
    return compresses(block, worthwhileRatio) ? deflate(block, options) : stored(block);
  });
}

/** For text that has much base64. */
export function gzippedText(bytes: Bytes): AsyncGenerator<Uint8Array> {
  return framed(bytes, (block) => {
    const strategy = compresses(block, base64Ratio)
      ? constants.Z_DEFAULT_STRATEGY
      : constants.Z_HUFFMAN_ONLY;
    return deflate(block, { ...options, level: 6, strategy });
  });
}

async function* framed(
  bytes: Bytes,
  pack: (block: Buffer) => Uint8Array | Promise<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let [crc, sizeBytes] = [0, 0];
  for await (const block of blocksOf(bytes)) {
    const packed = await pack(block);
    yield sizeBytes === 0 ? Buffer.concat([header, packed]) : packed;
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
async function* blocksOf(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let block = Buffer.allocUnsafe(smallBytes);
  let filled = 0;
  for await (const chunk of bytes) {
    if (block.length < blockBytes && filled + chunk.length > block.length) {
      const small = block;
      block = Buffer.allocUnsafeSlow(blockBytes);
      small.copy(block, 0, 0, filled);
    }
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

/** Whether the data between the runs of zeros is worth compressing. */
function compresses(block: Buffer, ratio: number): boolean {
  if (block.length < blockBytes) return true;
  const window = block.subarray(blockBytes / 2, blockBytes / 2 + sampleBytes);
  const parts: Uint8Array[] = [];
  splitAtZeros(window, (start, end) => parts.push(window.subarray(start, end)));
  const sample = Buffer.concat(parts);
  if (sample.length < sampleBytes / 4) return true;
  const { length } = deflateRawSync(sample, { level: 1, windowBits: 12, memLevel: 5 });
  return length < ratio * sample.length;
}

/** Calls `take` for each stretch of data, which may be empty, with the zeros that follow it. */
function splitAtZeros(
  bytes: Buffer,
  take: (start: number, end: number, zeroBytes: number) => void,
): void {
  for (let start = 0; start < bytes.length;) {
    const end = bytes.indexOf(shortestRun, start);
    if (end === -1) return take(start, bytes.length, 0);
    const limit = Math.min(bytes.length, end + runBytesMax);
    let next = end + shortestRun.length;
    while (next < limit && bytes[next] === 0) next += 1;
    take(start, end, next - end);
    start = next;
  }
}

function stored(block: Buffer): Uint8Array {
  // Each run saves more than the header that it adds.
  const packed = Buffer.allocUnsafe(block.length + shortestRun.length);
  let size = 0;
  function append(bytes: Uint8Array): void {
    packed.set(bytes, size);
    size += bytes.length;
  }
  splitAtZeros(block, (start, end, zeroBytes) => {
    for (let at = start; at < end; at += storedBytesMax) {
      const length = Math.min(storedBytesMax, end - at);
      append(storedHeader(length));
      size += block.copy(packed, size, at, at + length);
    }
    if (zeroBytes > 0) append(deflatedRun(zeroBytes));
  });
  return packed.subarray(0, size);
}

function deflatedRun(length: number): Uint8Array {
  const known = deflatedRuns.get(length);
  if (known !== undefined) return known;
  // A copy, because the result is a view of a whole chunk.
  const run = Uint8Array.from(deflateRawSync(Buffer.alloc(length), options));
  deflatedRuns.set(length, run);
  return run;
}

function storedHeader(length: number, isLast = false): Uint8Array {
  return Uint8Array.of(Number(isLast), length, length >> 8, ~length, ~length >> 8);
}
