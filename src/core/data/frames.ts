// The content of many files in one stream, the same between a client and a node as between nodes.
// Each frame is a line `SHA256 OFFSET LENGTH`, and then that many bytes.

import { joinChunks, joined } from "../bytes.ts";
import { BlanketError } from "../errors.ts";

/** A file's content from `offset` on, or a part of that. */
export interface Frame {
  readonly sha256: string;
  readonly offset: number;
  readonly length: number;
  /** Exactly `length` bytes. */
  readonly chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

/** A write for each small file would cost more than its bytes. */
const batchBytes = 256 * 1024;
const headerPattern = /^([0-9a-f]{64}) (\d{1,15}) (\d{1,15})\n$/;
const headerBytesMax = 100;
const newline = 10;

export async function* encodeFrames(frames: AsyncIterable<Frame>): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  const batch: Uint8Array[] = [];
  let bytes = 0;
  for await (const { sha256, offset, length, chunks } of frames) {
    batch.push(encoder.encode(`${sha256} ${offset} ${length}\n`));
    for await (const chunk of chunks) {
      batch.push(chunk);
      bytes += chunk.length + headerBytesMax;
      if (bytes < batchBytes) continue;
      yield batch.length === 1 ? (batch.splice(0)[0] ?? chunk) : joinChunks(batch.splice(0));
      bytes = 0;
    }
  }
  if (batch.length > 0) yield joinChunks(batch);
}

/**
 * Read a frame's chunks before you ask for the next frame, which skips what is left of them.
 * @throws UPLOAD_INVALID, also from the chunks, if the stream is malformed or ends within a frame
 */
export async function* decodeFrames(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Frame> {
  const source = stream[Symbol.asyncIterator]();
  let buffered: Uint8Array = new Uint8Array();
  /** Of the current frame. */
  let unread = 0;

  async function fill(): Promise<boolean> {
    const next = await source.next();
    if (next.done !== true) buffered = joined(buffered, next.value);
    return next.done !== true;
  }

  function take(bytesMax: number): Uint8Array {
    const taken = buffered.subarray(0, bytesMax);
    buffered = buffered.subarray(taken.length);
    return taken;
  }

  async function nextChunk(): Promise<Uint8Array> {
    while (buffered.length === 0) if (!(await fill())) throw malformed("ends within a file");
    const chunk = take(unread);
    unread -= chunk.length;
    return chunk;
  }

  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (;;) {
      if (unread === 0) return;
      yield await nextChunk();
    }
  }

  async function nextHeader(): Promise<string | undefined> {
    for (;;) {
      const end = buffered.subarray(0, headerBytesMax).indexOf(newline);
      if (end !== -1) return String.fromCodePoint(...take(end + 1));
      if (buffered.length < headerBytesMax && (await fill())) continue;
      return buffered.length === 0 ? undefined : "";
    }
  }

  try {
    for (let header = await nextHeader(); header !== undefined; header = await nextHeader()) {
      const [, sha256, offset, length] = headerPattern.exec(header) ?? [];
      if (sha256 === undefined) throw malformed("has a line that is not SHA256 OFFSET LENGTH");
      unread = Number(length);
      yield { sha256, offset: Number(offset), length: unread, chunks: chunks() };
      const skipped = chunks();
      while (!(await skipped.next()).done);
    }
  } finally {
    await source.return?.();
  }
}

export async function* bytesOfFrames(
  frames: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  for await (const { chunks } of decodeFrames(frames)) yield* chunks;
}

function malformed(problem: string): BlanketError {
  return new BlanketError("UPLOAD_INVALID", `the stream of files ${problem}; send it again.`);
}
