import type { ByteRange } from "../task/results.ts";
import { holeText, type LogHole } from "./hole.ts";

interface LogFile {
  readonly sizeBytes: number;
  read(start?: number): AsyncIterable<Uint8Array>;
}

/** The log file from `offset` onward, with a marker line in place of its hole. */
export function logRest<F extends LogFile>(file: F, offset: number, hole: LogHole | undefined): F {
  const { sizeBytes } = file;
  if (hole === undefined || offset >= hole.to) {
    const start = Math.min(offset, sizeBytes);
    return { ...file, sizeBytes: sizeBytes - start, read: (more = 0) => file.read(start + more) };
  }
  const line = holeLine(hole);
  const firstBytes = Math.max(0, hole.from - offset);
  const { to } = hole;
  async function* read(start = 0): AsyncGenerator<Uint8Array> {
    let left = firstBytes - start;
    for await (const chunk of left > 0 ? file.read(offset + start) : []) {
      yield chunk.subarray(0, left);
      left -= chunk.length;
      if (left <= 0) break;
    }
    const past = Math.max(0, start - firstBytes);
    if (past < line.length) yield line.subarray(past);
    yield* file.read(to + Math.max(0, past - line.length));
  }
  return { ...file, sizeBytes: firstBytes + line.length + sizeBytes - to, read };
}

/** Maps a file offset to its position in the output of {@link logRest} from offset 0. */
export function offsetInRest(offset: number, hole: LogHole | undefined): number {
  if (hole === undefined || offset <= hole.from) return offset;
  return hole.from + holeLine(hole).length + Math.max(0, offset - hole.to);
}

export function holeLine(hole: LogHole): Uint8Array {
  return new TextEncoder().encode(`${hole.isTailOnly ? "" : "\n"}${holeText(hole)}\n`);
}

export async function* readRange(file: LogFile, [from, to]: ByteRange) {
  let left = to - from;
  for await (const chunk of left > 0 ? file.read(from) : []) {
    const part = chunk.subarray(0, left);
    left -= part.length;
    yield part;
    if (left === 0) return;
  }
}
