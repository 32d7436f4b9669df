import { limits } from "../../core/limits.ts";
import { logEnds, type LogOrder } from "../../core/log/order.ts";
import type { LogStream } from "../../core/task/results.ts";

interface Source {
  readonly stream: LogStream;
  readonly chunks: AsyncGenerator<Uint8Array, void>;
  /** Bytes already yielded. */
  offset: number;
  /** Bytes read but not yet yielded. */
  ahead: Uint8Array;
}

const newline = 0x0a;

/**
 * Interleaves both logs in write order. Switches only between lines, unless a line is very long.
 */
export async function* mergedLogs(
  order: LogOrder,
  open: (stream: LogStream) => Promise<AsyncIterable<Uint8Array>>,
): AsyncGenerator<{ readonly stream: LogStream; readonly bytes: Uint8Array }> {
  async function* chunksOf(stream: LogStream): Source["chunks"] {
    yield* await open(stream);
  }
  const sources = (["stdout", "stderr"] as const).map((stream): Source => ({
    stream,
    chunks: chunksOf(stream),
    offset: 0,
    ahead: new Uint8Array(),
  }));
  try {
    for (const sizes of [...order, logEnds]) {
      for (const source of sources) {
        const { stream } = source;
        for await (const bytes of bytesUpTo(source, sizes[stream])) yield { stream, bytes };
      }
    }
  } finally {
    for (const { chunks } of sources) await chunks.return();
  }
}

async function* bytesUpTo(source: Source, end: number): AsyncGenerator<Uint8Array> {
  for (;;) {
    const due = source.ahead.subarray(0, end - source.offset);
    const wholeBytes = due.lastIndexOf(newline) + 1;
    yield take(source, due.length - wholeBytes > limits.logLineBytesMax ? due.length : wholeBytes);
    if (source.offset + source.ahead.length > end) return;
    const next = await source.chunks.next();
    if (next.done === true) break;
    source.ahead = Buffer.concat([source.ahead, next.value]);
  }
  yield take(source, source.ahead.length);
}

function take(source: Source, count: number): Uint8Array {
  const { ahead } = source;
  source.ahead = ahead.subarray(count);
  source.offset += count;
  return ahead.subarray(0, count);
}
