import type { LogStream } from "../task/results.ts";
import type { LogHole } from "./hole.ts";
import type { LogOrder } from "./order.ts";

/** The last bytes of one log file. */
export interface StreamTail {
  /** Size of the whole file. */
  readonly sizeBytes: number;
  readonly bytes: Uint8Array;
}

/** The end of an attempt's log, which a second node keeps if the task did not succeed. */
export interface LogTail extends Readonly<Record<LogStream, StreamTail>> {
  readonly attempt: number;
  /** The newest entries only. */
  readonly order: LogOrder;
}

/** The part of the file before the tail. Undefined if the tail is the whole file. */
export function holeBefore({ sizeBytes, bytes }: StreamTail): LogHole | undefined {
  const to = sizeBytes - bytes.length;
  return to > 0 ? { from: 0, to, isTailOnly: true } : undefined;
}
