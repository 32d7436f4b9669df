import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { holeText, type LogHole } from "../../core/log/hole.ts";
import { logEnds } from "../../core/log/order.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { LogPosition } from "../../ports/control/logs.ts";
import type { ResultFiles } from "../files/result-files.ts";
import { lastLine, nextLine, type LogLine } from "./lines.ts";
import { readLogOrder } from "./order.ts";

/** The read state of one log file. */
export interface Tail {
  readonly stream: LogStream;
  /** Offset of the end of the last delivered line. */
  delivered: number;
  /** The bytes after `delivered` that do not form a line yet. At most a line plus a chunk. */
  pending: Uint8Array;
  /** The bytes after `pending`, read ahead while the other file has its turn. At most a chunk. */
  ahead: Uint8Array;
  /** Offset up to which this round reads. */
  until: number;
}

/** A new line and its file. The consumer must add `line.bytes` to `tail.delivered`. */
export interface NewLine {
  readonly tail: Tail;
  readonly line: LogLine;
}

const empty = new Uint8Array();

export function tailAt(stream: LogStream, from: LogPosition): Tail {
  return { stream, delivered: from[stream], pending: empty, ahead: empty, until: 0 };
}

interface Attempt {
  readonly id: TaskId;
  readonly attempt?: number;
}

/**
 * Yields the unread lines of the files, interleaved in the order in which they were written. A file
 * that was truncated is read again from the start.
 */
export async function* newLines(
  files: ResultFiles,
  log: Attempt,
  tails: readonly Tail[],
): AsyncGenerator<NewLine> {
  const { id, attempt } = log;
  const isFirstRound = tails.every(({ until }) => until === 0);
  for (const tail of tails) {
    tail.ahead = empty;
    tail.until = await files.logSize(id, tail.stream, attempt);
    if (tail.until < offsetOf(tail)) yield* restart(tail);
  }
  const grownBytes = tails.map((tail) => tail.until - offsetOf(tail)).filter((bytes) => bytes > 0);
  // A follower that keeps up sees the order as accurately as the order file records it.
  const isBehind = isFirstRound || Math.max(...grownBytes) > limits.logChunkBytes;
  const order = isBehind && grownBytes.length > 1 ? await readLogOrder(files, id, attempt) : [];
  for (const sizes of [...order, logEnds]) {
    for (const tail of tails) {
      yield* linesUpTo(files, log, tail, Math.min(sizes[tail.stream], tail.until));
    }
  }
}

function offsetOf({ delivered, pending }: Tail): number {
  return delivered + pending.length;
}

/** Reads whole chunks even if `end` is near, because each read may be an RPC. */
async function* linesUpTo(
  files: ResultFiles,
  { id, attempt }: Attempt,
  tail: Tail,
  end: number,
): AsyncGenerator<NewLine> {
  for (let offset = offsetOf(tail); offset < end; offset = offsetOf(tail)) {
    const bytesMax = Math.min(limits.logChunkBytes, tail.until - offset);
    const chunk =
      tail.ahead.length > 0
        ? tail.ahead
        : await files.readLog(id, tail.stream, offset, bytesMax, attempt);
    if (chunk.length > 0) {
      tail.ahead = chunk.subarray(end - offset);
      yield* splitLines(tail, chunk.subarray(0, end - offset));
      continue;
    }
    const hole = await files.logHole(id, tail.stream, attempt);
    if (hole === undefined || offset >= hole.to) return;
    yield* skipHole(tail, hole, offset);
  }
}

function* restart(tail: Tail): Generator<NewLine> {
  const line = lastLine(tail.pending);
  if (line !== undefined) yield { tail, line };
  tail.delivered = 0;
  tail.pending = empty;
}

/** Yields the partial line before the hole, if any, and then a line that marks the hole. */
function* skipHole(tail: Tail, hole: LogHole, offset: number): Generator<NewLine> {
  const cut = lastLine(tail.pending);
  tail.pending = empty;
  if (cut !== undefined) yield { tail, line: cut };
  const rest = { from: offset, to: hole.to };
  yield { tail, line: { text: holeText(rest), bytes: hole.to - offset } };
}

function* splitLines(tail: Tail, chunk: Uint8Array): Generator<NewLine> {
  const bytes = concat(tail.pending, chunk);
  let start = 0;
  for (let line = nextLine(bytes, start); line !== undefined; line = nextLine(bytes, start)) {
    start += line.bytes;
    tail.pending = bytes.subarray(start);
    yield { tail, line };
  }
  // Copy, so that a short remainder does not keep the whole chunk in memory.
  tail.pending = bytes.slice(start);
}

function concat(first: Uint8Array, second: Uint8Array): Uint8Array {
  if (first.length === 0) return second;
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}
