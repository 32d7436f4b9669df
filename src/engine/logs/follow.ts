import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { holeText, type LogHole } from "../../core/log/hole.ts";
import { logEnds } from "../../core/log/order.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { LogPosition } from "../../ports/control/logs.ts";
import type { ResultFiles } from "../files/result-files.ts";
import { lastLine, nextLine, type LogLine } from "./lines.ts";
import { readLogOrder } from "./order.ts";

/** One of the two files as far as it was read. */
export interface Tail {
  readonly stream: LogStream;
  /** Bytes whose lines were delivered. */
  delivered: number;
  /** Bytes after those, read and not yet a line; at most a line and a chunk. */
  pending: Uint8Array;
  /** Bytes after those, read and not yet in turn; at most a chunk. */
  ahead: Uint8Array;
  /** How far the file is read in this round. */
  until: number;
}

/** A line, and the file that it is of; whoever takes it moves `delivered` on by its bytes. */
export interface GrownLine {
  readonly tail: Tail;
  readonly line: LogLine;
}

const nothing = new Uint8Array();

/** The file to be read on from where a reader stands. */
export function tailAt(stream: LogStream, from: LogPosition): Tail {
  return { stream, delivered: from[stream], pending: nothing, ahead: nothing, until: 0 };
}

interface Attempt {
  readonly id: TaskId;
  readonly attempt?: number;
}

/**
 * What the files hold now beyond what was read, in the order in which they grew. A file that became
 * shorter is read from its beginning.
 */
export async function* grownLines(
  files: ResultFiles,
  log: Attempt,
  tails: readonly Tail[],
): AsyncGenerator<GrownLine> {
  const { id, attempt } = log;
  const isFirstRound = tails.every(({ until }) => until === 0);
  for (const tail of tails) {
    tail.ahead = nothing;
    tail.until = await files.logSize(id, tail.stream, attempt);
    if (tail.until < offsetOf(tail)) yield* startOver(tail);
  }
  const grownBytes = tails.map((tail) => tail.until - offsetOf(tail)).filter((bytes) => bytes > 0);
  // A follower who keeps up sees the order as well as whoever notes it.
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

/** Reads whole chunks, however short the turns are: each read may be a question to another node. */
async function* linesUpTo(
  files: ResultFiles,
  { id, attempt }: Attempt,
  tail: Tail,
  end: number,
): AsyncGenerator<GrownLine> {
  for (let offset = offsetOf(tail); offset < end; offset = offsetOf(tail)) {
    const bytesMax = Math.min(limits.logChunkBytes, tail.until - offset);
    const chunk =
      tail.ahead.length > 0
        ? tail.ahead
        : await files.readLog(id, tail.stream, offset, bytesMax, attempt);
    if (chunk.length > 0) {
      tail.ahead = chunk.subarray(end - offset);
      yield* linesWith(tail, chunk.subarray(0, end - offset));
      continue;
    }
    const hole = await files.logHole(id, tail.stream, attempt);
    if (hole === undefined || offset >= hole.to) return;
    yield* overHole(tail, hole, offset);
  }
}

function* startOver(tail: Tail): Generator<GrownLine> {
  const line = lastLine(tail.pending);
  if (line !== undefined) yield { tail, line };
  tail.delivered = 0;
  tail.pending = nothing;
}

/** What was written before it ends there, whether its line does or not. */
function* overHole(tail: Tail, hole: LogHole, offset: number): Generator<GrownLine> {
  const cut = lastLine(tail.pending);
  tail.pending = nothing;
  if (cut !== undefined) yield { tail, line: cut };
  const rest = { from: offset, to: hole.to };
  yield { tail, line: { text: holeText(rest), bytes: hole.to - offset } };
}

function* linesWith(tail: Tail, chunk: Uint8Array): Generator<GrownLine> {
  const bytes = joined(tail.pending, chunk);
  let start = 0;
  for (let line = nextLine(bytes, start); line !== undefined; line = nextLine(bytes, start)) {
    start += line.bytes;
    tail.pending = bytes.subarray(start);
    yield { tail, line };
  }
  // A copy, so that a short rest does not keep the whole chunk.
  tail.pending = bytes.slice(start);
}

function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  if (first.length === 0) return second;
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}
