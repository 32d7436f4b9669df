import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { logEnds, type LogOrder } from "../../core/log/order.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { LogPosition } from "../../ports/control/logs.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { readLogOrder } from "./order.ts";

/** The read state of one log file. */
export interface Cursor {
  readonly stream: LogStream;
  /** Offset of the next byte to yield. */
  offset: number;
  /** The bytes at `offset`, read ahead while the other file has its turn. At most a chunk. */
  ahead: Uint8Array;
  /** Offset up to which this round reads. */
  until: number;
  /** Offset at which the reader stops for good. */
  readonly limit: number;
}

export type LogChange =
  | { readonly kind: "bytes"; readonly stream: LogStream; readonly bytes: Uint8Array }
  /** This many bytes are missing: from the middle of an over-long log, or before a kept tail. */
  | {
      readonly kind: "cut";
      readonly stream: LogStream;
      readonly sizeBytes: number;
      readonly isTailOnly?: true;
    }
  /** The file became shorter, and is read again from its start. */
  | { readonly kind: "truncated"; readonly stream: LogStream };

interface Attempt {
  readonly id: TaskId;
  readonly attempt?: number;
}

const empty = new Uint8Array();

export function cursorAt(stream: LogStream, from: LogPosition, before = logEnds): Cursor {
  return { stream, offset: from[stream], ahead: empty, until: 0, limit: before[stream] };
}

/**
 * Yields the unread bytes of the files, in the order in which they were written. When bytes or a
 * cut are yielded, their cursor has already moved past them.
 */
export async function* logChanges(
  files: ResultFiles,
  log: Attempt,
  cursors: readonly Cursor[],
): AsyncGenerator<LogChange> {
  const { id, attempt } = log;
  for (const cursor of cursors) {
    cursor.ahead = empty;
    const sizeBytes = await files.logSize(id, cursor.stream, attempt);
    cursor.until = Math.min(sizeBytes, cursor.limit);
    if (sizeBytes >= cursor.offset) continue;
    yield { kind: "truncated", stream: cursor.stream };
    cursor.offset = 0;
  }
  const order = await orderOfRound(files, log, cursors);
  for (const sizes of [...order, logEnds]) {
    for (const cursor of cursors) {
      yield* changesUpTo(files, log, cursor, Math.min(sizes[cursor.stream], cursor.until));
    }
  }
}

/**
 * The order of the new bytes. The task writes on while its logs are measured, so this also extends
 * the round to all output that precedes what it has.
 */
async function orderOfRound(
  files: ResultFiles,
  { id, attempt }: Attempt,
  [out, err]: readonly Cursor[],
): Promise<LogOrder> {
  if (out === undefined || err === undefined || err.until <= err.offset) return [];
  out.until = Math.min(await files.logSize(id, out.stream, attempt), out.limit);
  if (out.until <= out.offset) return [];
  const order = await readLogOrder(files, id, attempt, out.offset);
  const preceding = order.findLast(({ stdout }) => stdout < out.until)?.stderr ?? 0;
  if (preceding > err.until)
    err.until = Math.min(preceding, await files.logSize(id, err.stream, attempt), err.limit);
  return order;
}

/** Reads whole chunks even if `end` is near, because each read may be an RPC. */
async function* changesUpTo(
  files: ResultFiles,
  { id, attempt }: Attempt,
  cursor: Cursor,
  end: number,
): AsyncGenerator<LogChange> {
  const { stream } = cursor;
  while (cursor.offset < end) {
    const { offset } = cursor;
    const bytesMax = Math.min(limits.logChunkBytes, cursor.until - offset);
    const chunk =
      cursor.ahead.length > 0
        ? cursor.ahead
        : await files.readLog(id, stream, offset, bytesMax, attempt);
    if (chunk.length > 0) {
      const bytes = chunk.subarray(0, end - offset);
      cursor.ahead = chunk.subarray(bytes.length);
      cursor.offset += bytes.length;
      yield { kind: "bytes", stream, bytes };
      continue;
    }
    const hole = await files.logHole(id, stream, attempt);
    if (hole === undefined || offset >= hole.to) return;
    cursor.offset = Math.min(hole.to, cursor.limit);
    const { isTailOnly } = hole;
    yield {
      kind: "cut",
      stream,
      sizeBytes: cursor.offset - offset,
      ...(isTailOnly && { isTailOnly }),
    };
  }
}
