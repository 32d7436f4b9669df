import type { TaskId } from "../../core/ids.ts";
import type { LogLoss } from "../../core/log/loss.ts";
import type { LogOrder } from "../../core/log/order.ts";
import type { LogPlaces, PositionedPlace } from "../../core/log/places.ts";
import type { LogFindings } from "../../core/log/search.ts";
import type { PackItem } from "../../core/pack/item-view.ts";
import type { ArchiveQuery } from "../../core/task/results.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { UsageHistoryView } from "../../core/task/usage-view.ts";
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
      /** Set if the line is a marker for missing output. */
      readonly loss?: LogLoss;
      readonly position: LogPosition;
    }
  /** Sent when there is no output, to keep the connection open. */
  | { readonly kind: "idle" }
  /** `losses` are those that no earlier event has marked. */
  | { readonly kind: "end"; readonly state: TaskState; readonly losses?: readonly LogLoss[] };

/** An item of a byte stream. Resume from `position` to get what follows it. */
export type LogByteEvent =
  | {
      readonly kind: "bytes";
      readonly stream: LogStream;
      readonly bytes: Uint8Array;
      readonly position: LogPosition;
    }
  /** This many bytes are missing: from the middle of an over-long log, or before a kept tail. */
  | {
      readonly kind: "cut";
      readonly stream: LogStream;
      readonly sizeBytes: number;
      readonly isTailOnly?: true;
      readonly position: LogPosition;
    }
  /** This many bytes were left out, because later ones overwrite them. */
  | {
      readonly kind: "skip";
      readonly stream: LogStream;
      readonly sizeBytes: number;
      readonly position: LogPosition;
    }
  | Extract<LogEvent, { kind: "idle" | "end" }>;

/** Called before a log is returned if only its end is available, because its holders are not. */
export type OnTailOnly = () => void;

export interface LogRequest {
  readonly streams: readonly LogStream[];
  readonly from: LogPosition;
  /** Start at the last lines instead of at `from`. */
  readonly tailLines?: number;
  /** Start this many bytes before `before` or the end, instead of at `from`. */
  readonly tailBytes?: number;
  /** Leave out the bytes from this position on. */
  readonly before?: LogPosition;
  /** In a byte stream, leave out the earlier states of long progress lines. */
  readonly skipOverwritten?: boolean;
  readonly follow: boolean;
  readonly attempt?: number;
}

export interface SearchRequest extends Pick<LogRequest, "streams" | "attempt"> {
  readonly text: string;
}

export interface FindRequest extends SearchRequest {
  /** Default: the end of the log. */
  readonly around?: LogPosition;
}

export interface FoundPlaces extends LogPlaces<PositionedPlace> {
  readonly attempt: number;
}

/** A task's directory as a tar.gz. */
export interface Archive {
  readonly id: TaskId;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Approximate uncompressed size, if known. */
  readonly tarBytes: number | undefined;
}

export interface ArchiveRequest extends ArchiveQuery {
  /** The caller needs no `tarBytes`, which takes a walk of its own. */
  readonly isUnmeasured?: boolean;
}

/** Reads the logs and result files of tasks. Any call may throw NODE_AWAY or FILES_GONE. */
export interface OutputControl {
  /** @throws TASK_UNKNOWN, STREAMS_TOO_MANY */
  log(
    idOrPrefix: string,
    request: LogRequest,
    signal: AbortSignal,
    onTailOnly?: OnTailOnly,
  ): Promise<AsyncIterable<LogEvent>>;
  /** As `log`, but passes the bytes on unchanged as soon as they are written. */
  logBytes(
    idOrPrefix: string,
    request: LogRequest,
    signal: AbortSignal,
    onTailOnly?: OnTailOnly,
  ): Promise<AsyncIterable<LogByteEvent>>;
  /**
   * The bytes of a log file from `offset`, with a marker line in place of any part that was cut
   * out. Undefined if the task has written nothing yet.
   */
  rawLog(
    idOrPrefix: string,
    stream: LogStream,
    offset: number,
    attempt?: number,
    onTailOnly?: OnTailOnly,
  ): Promise<ResultFile | undefined>;
  /** The output that the logs lack. Empty if they are whole. */
  logLosses(idOrPrefix: string, attempt?: number): Promise<readonly LogLoss[]>;
  /** Whether either log has more than `bytesMax` bytes. */
  isLogLarger(idOrPrefix: string, bytesMax: number, attempt?: number): Promise<boolean>;
  /** Searches on the node that has the log. @throws TASK_UNKNOWN, STREAMS_TOO_MANY */
  searchLog(idOrPrefix: string, request: SearchRequest, signal: AbortSignal): Promise<LogFindings>;
  /** As `searchLog`, but for the text that a terminal shows. The last batch has the result. */
  findInLog(
    idOrPrefix: string,
    request: FindRequest,
    signal: AbortSignal,
  ): Promise<LogFindings<FoundPlaces>>;
  /** How stdout and stderr interleave, as offsets into the output of `rawLog` from offset 0. */
  logOrder(idOrPrefix: string, attempt?: number): Promise<LogOrder>;
  logTail(
    idOrPrefix: string,
    streams: readonly LogStream[],
    lines: number,
    attempt?: number,
    onTailOnly?: OnTailOnly,
  ): Promise<string>;
  /**
   * A file or directory under the task's results, or with `outputs` in its stored outputs.
   * @throws TASK_UNKNOWN, FILE_UNKNOWN
   */
  result(
    idOrPrefix: string,
    path: string,
    attempt?: number,
    outputs?: boolean,
  ): Promise<ResultNode>;
  /**
   * Streams the task's directory as a tar.gz, packing it as it is read, until `signal` aborts.
   * @throws TASK_UNKNOWN, FILE_UNKNOWN, STREAMS_TOO_MANY
   */
  archive(
    idOrPrefix: string,
    attempt: number | undefined,
    signal: AbortSignal,
    part?: ArchiveRequest,
  ): Promise<Archive>;
}

export interface ItemsRequest {
  readonly logs?: boolean | undefined;
  /** The only types that the caller may see. A retry can keep the items of another type's pack. */
  readonly types?: readonly string[] | undefined;
}

export interface ItemChoice extends Pick<ItemsRequest, "types"> {
  readonly index: number;
}

export interface LogControl extends OutputControl {
  /** @throws TASK_UNKNOWN, and FILE_UNKNOWN for a group */
  usageHistory(idOrPrefix: string): Promise<UsageHistoryView>;
  /** The items of a pack in order. Empty for any other task. */
  items(idOrPrefix: string, request?: ItemsRequest): Promise<readonly PackItem[]>;
  /** An item of a pack as if it were a task. @throws TASK_UNKNOWN */
  findItem(idOrPrefix: string, item: ItemChoice): Promise<TaskView>;
  /** Reads this item of a pack instead of the whole pack. Attempts are then the item's. */
  outputOf(item: ItemChoice): OutputControl;
}
