import type { TaskId } from "../../core/ids.ts";
import type { LogOrder } from "../../core/log/order.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { ResultFile, ResultNode } from "../files.ts";

/** Where a reader of a log stands: bytes of each file already seen. */
export interface LogPosition {
  readonly stdout: number;
  readonly stderr: number;
  /** Of this attempt; absent where a reader begins, with the newest. */
  readonly attempt?: number;
}

/** What a reader of a log gets, in order; `end` is the last. */
export type LogEvent =
  /** One line without its end; `position` is where a reader that has seen it goes on. */
  | {
      readonly kind: "line";
      readonly stream: LogStream;
      readonly text: string;
      readonly position: LogPosition;
    }
  /** Nothing new for a while: keeps the connection alive. */
  | { readonly kind: "idle" }
  | { readonly kind: "end"; readonly state: TaskState };

/** Which log, from where, and whether to wait for more. */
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
  /** About how many there are before they are zipped, where that is known. */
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
   * The bytes of a log file from an offset on, with a line in the place of what was cut out of it;
   * undefined where the task has written nothing yet.
   */
  rawLog(
    idOrPrefix: string,
    stream: LogStream,
    offset: number,
    attempt?: number,
  ): Promise<ResultFile | undefined>;
  /** The order of the two logs, in bytes of what `rawLog` gives from their beginning. */
  logOrder(idOrPrefix: string, attempt?: number): Promise<LogOrder>;
  /** The last `lines` lines as text. */
  logTail(
    idOrPrefix: string,
    streams: readonly LogStream[],
    lines: number,
    attempt?: number,
  ): Promise<string>;
  /** A file or directory under the task's results. @throws TASK_UNKNOWN, FILE_UNKNOWN */
  result(idOrPrefix: string, path: string, attempt?: number): Promise<ResultNode>;
  /**
   * The task's whole directory as a tar.gz that is packed while it is read, until `signal` says
   * that nobody reads any more. @throws TASK_UNKNOWN, FILE_UNKNOWN, STREAMS_TOO_MANY
   */
  archive(idOrPrefix: string, attempt: number | undefined, signal: AbortSignal): Promise<Archive>;
}
