import type { TaskId } from "../../core/ids.ts";
import type { LogOrder } from "../../core/log/order.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { ResultFile, ResultNode } from "../files.ts";

/** A position in a log, as a byte offset into each file. */
export interface LogPosition {
  readonly stdout: number;
  readonly stderr: number;
  /** The attempt that the offsets refer to. Defaults to the newest. */
  readonly attempt?: number;
}

/** An item of a log stream. Nothing follows `end`. */
export type LogEvent =
  /** A line without its line feed. Resume from `position` to get the next line. */
  | {
      readonly kind: "line";
      readonly stream: LogStream;
      readonly text: string;
      readonly position: LogPosition;
    }
  /** Sent when there is no output, to keep the connection open. */
  | { readonly kind: "idle" }
  | { readonly kind: "end"; readonly state: TaskState };

export interface LogRequest {
  readonly streams: readonly LogStream[];
  readonly from: LogPosition;
  readonly follow: boolean;
  readonly attempt?: number;
}

/** A task's directory as a tar.gz. */
export interface Archive {
  readonly id: TaskId;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Approximate uncompressed size, if known. */
  readonly tarBytes: number | undefined;
}

/** Reads the logs and result files of tasks. */
export interface LogControl {
  /** @throws TASK_UNKNOWN, STREAMS_TOO_MANY */
  log(
    idOrPrefix: string,
    request: LogRequest,
    signal: AbortSignal,
  ): Promise<AsyncIterable<LogEvent>>;
  /**
   * The bytes of a log file from `offset`, with a marker line in place of any part that was cut
   * out. Undefined if the task has written nothing yet.
   */
  rawLog(
    idOrPrefix: string,
    stream: LogStream,
    offset: number,
    attempt?: number,
  ): Promise<ResultFile | undefined>;
  /** How stdout and stderr interleave, as offsets into the output of `rawLog` from offset 0. */
  logOrder(idOrPrefix: string, attempt?: number): Promise<LogOrder>;
  logTail(
    idOrPrefix: string,
    streams: readonly LogStream[],
    lines: number,
    attempt?: number,
  ): Promise<string>;
  /** A file or directory under the task's results. @throws TASK_UNKNOWN, FILE_UNKNOWN */
  result(idOrPrefix: string, path: string, attempt?: number): Promise<ResultNode>;
  /**
   * Streams the task's directory as a tar.gz, packing it as it is read, until `signal` aborts.
   * @throws TASK_UNKNOWN, FILE_UNKNOWN, STREAMS_TOO_MANY
   */
  archive(idOrPrefix: string, attempt: number | undefined, signal: AbortSignal): Promise<Archive>;
}
