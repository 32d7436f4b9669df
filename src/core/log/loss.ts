import { BlanketError } from "../errors.ts";
import type { LogStream } from "../task/results.ts";
import type { LogHole } from "./hole.ts";

export const logLossCauses = ["size-limit", "tail-only", "unwritten", "deleted"] as const;

/** Output that a task wrote, and that its log lacks. */
export interface LogLoss {
  readonly cause: (typeof logLossCauses)[number];
  /** Absent if it may be either. */
  readonly stream?: LogStream;
  /** Absent if the amount is not known. */
  readonly sizeBytes?: number;
  /** Set if a node deleted the log to free space: which one, when and why. */
  readonly detail?: string;
}

/** A response with the bytes of a log lists its losses in this header, as JSON. */
export const logLossesHeader = "x-blanket-log-losses";

interface Cut {
  readonly stream: LogStream;
  readonly sizeBytes: number;
  readonly isTailOnly?: true | undefined;
}

export function lossOfCut({ stream, sizeBytes, isTailOnly }: Cut): LogLoss {
  return { cause: isTailOnly ? "tail-only" : "size-limit", stream, sizeBytes };
}

export function lossOfHole(stream: LogStream, { from, to, isTailOnly }: LogHole): LogLoss {
  return lossOfCut({ stream, sizeBytes: to - from, isTailOnly });
}

export function logLossText({ cause, stream, sizeBytes, detail }: LogLoss): string {
  if (detail !== undefined) return detail;
  const amount = sizeBytes === undefined ? "some bytes" : `${sizeBytes} bytes`;
  const missing = `${amount} of ${stream ?? "the output"} are missing`;
  switch (cause) {
    case "size-limit":
      return `${missing}, because the log exceeded its size limit (log_bytes_max)`;
    case "tail-only":
      return `${missing}, because no reachable node has the whole log`;
    case "unwritten":
      return `${missing}, because the node could not write them to the log`;
    case "deleted":
      return stream === undefined
        ? "the log was deleted with the task's directory"
        : `the log of ${stream} was deleted from the task's directory`;
  }
}

/** For a reader that has passed on all that is left of a log. */
export function logIncomplete(id: string, losses: readonly LogLoss[]): BlanketError {
  const message = `the log of ${id} is incomplete: ${losses.map(logLossText).join("; ")}.`;
  return new BlanketError("LOG_INCOMPLETE", message, { id, losses });
}
