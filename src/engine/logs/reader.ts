import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { overwrittenRanges } from "../../core/log/shown.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { Clock } from "../../ports/clock.ts";
import type { LogPosition, LogRequest, LogByteEvent } from "../../ports/control/logs.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { logChanges, type LogChange, type Cursor, cursorAt } from "./follow.ts";

/** A log request, with the task state that the reader needs. */
export interface LogReading extends LogRequest {
  readonly id: TaskId;
  /** The final state, once the task has one. */
  readonly isEnded: () => TaskState | undefined;
  /** The attempt to read if the request names none. */
  readonly newestAttempt: () => number;
  /** Calls `wake` when the task ends, so that the reader need not wait for its next poll. */
  readonly onEnd?: (wake: () => void) => void;
  /** Stops the stream without an `end` event. */
  readonly signal: AbortSignal;
}

export interface ReaderDeps {
  readonly files: ResultFiles;
  readonly clock: Clock;
}

/** No more bytes follow at this position of these streams: the file was truncated, or has ended. */
export interface Flush {
  readonly kind: "flush";
  readonly streams: readonly LogStream[];
  readonly position: LogPosition;
}

/** Keep-alive interval, because proxies and browsers drop silent connections. */
export const keepAliveMs = 15_000;

/** New output waits for half of this on average. */
const bytePollIntervalMs = 30;

/**
 * Yields the bytes of a task's stdout and stderr unchanged, in the order in which they were
 * written. With `follow` it continues across attempts until the task ends; otherwise it stops at
 * the current end of the log. A truncated file is read again from the start, as in `tail -F`.
 *
 * If the node that has the files is unreachable, a follower waits for it until the task ends.
 * @throws NODE_AWAY, FILES_GONE
 */
export async function* readLogBytes(
  deps: ReaderDeps,
  reading: LogReading,
): AsyncGenerator<LogByteEvent> {
  for await (const event of pollLog(deps, reading, bytePollIntervalMs)) {
    if (event.kind === "bytes" && reading.skipOverwritten) yield* withSkips(event);
    else if (event.kind !== "flush") yield event;
  }
}

function* withSkips(event: Extract<LogByteEvent, { kind: "bytes" }>): Generator<LogByteEvent> {
  const { stream, bytes, position } = event;
  const positionAt = (index: number) => ({
    ...position,
    [stream]: position[stream] - bytes.length + index,
  });
  let start = 0;
  for (const [from, to] of overwrittenRanges(bytes)) {
    if (from > start)
      yield { ...event, bytes: bytes.subarray(start, from), position: positionAt(from) };
    yield { kind: "skip", stream, sizeBytes: to - from, position: positionAt(to) };
    start = to;
  }
  yield { ...event, bytes: bytes.subarray(start) };
}

/** As `readLogBytes`, and also says where an unterminated line is complete. */
export async function* pollLog(
  { files, clock }: ReaderDeps,
  reading: LogReading,
  intervalMs: number,
): AsyncGenerator<LogByteEvent | Flush> {
  const { follow, from, streams, isEnded, signal, newestAttempt } = reading;
  const waker = createWaker(clock, reading);
  let log = openLog(reading, reading.attempt ?? from.attempt ?? newestAttempt(), from);
  let lastEventAt = clock.monotonic();

  while (!signal.aborted) {
    // Get the state before reading, or output written just before the end could be missed.
    const state = isEnded();
    const last = reading.attempt ?? newestAttempt();
    const changes = logChanges(files, log, log.cursors);
    const hasNextAttempt = log.attempt < last;
    for await (const change of ignoreUnreachable(
      changes,
      follow,
      hasNextAttempt ? undefined : state,
    )) {
      yield eventOf(log, change);
      lastEventAt = clock.monotonic();
      if (signal.aborted) return;
    }
    const isLastRound = state !== undefined || !follow;
    if (hasNextAttempt || isLastRound) yield { kind: "flush", streams, position: positionOf(log) };
    if (hasNextAttempt) {
      log = openLog(reading, log.attempt + 1, { stdout: 0, stderr: 0 });
      continue;
    }
    if (state !== undefined) yield { kind: "end", state };
    if (isLastRound) return;
    if (clock.monotonic() - lastEventAt >= keepAliveMs) {
      yield { kind: "idle" };
      lastEventAt = clock.monotonic();
    }
    await waker.wait(intervalMs);
  }
}

/** An unreachable node has no new output, unless this log is the last of an ended task. */
async function* ignoreUnreachable(
  changes: AsyncIterable<LogChange>,
  follow: boolean,
  state: TaskState | undefined,
): AsyncGenerator<LogChange> {
  try {
    yield* changes;
  } catch (error) {
    if (!isLogAway(error) || !follow || state !== undefined) throw error;
  }
}

/** Whether the node with a log is unreachable or was removed. Another attempt may still follow. */
export function isLogAway(error: unknown): error is BlanketError {
  return error instanceof BlanketError && ["NODE_AWAY", "FILES_GONE"].includes(error.code);
}

/** The read state of one attempt's log. */
interface OpenLog {
  readonly id: TaskId;
  readonly attempt: number;
  readonly from: LogPosition;
  readonly cursors: readonly Cursor[];
}

function openLog({ id, streams, before }: LogReading, attempt: number, from: LogPosition): OpenLog {
  return { id, attempt, from, cursors: streams.map((stream) => cursorAt(stream, from, before)) };
}

function positionOf({ attempt, from, cursors }: OpenLog): LogPosition {
  const position = { stdout: from.stdout, stderr: from.stderr, attempt };
  for (const { stream, offset } of cursors) position[stream] = offset;
  return position;
}

function eventOf(log: OpenLog, change: LogChange): LogByteEvent | Flush {
  const position = positionOf(log);
  return change.kind === "truncated"
    ? { kind: "flush", streams: [change.stream], position }
    : { ...change, position };
}

interface Waker {
  /** Resolves after `ms`, or as soon as the task ends or the reader aborts. */
  wait(ms: number): Promise<void>;
}

function createWaker(clock: Clock, { signal, onEnd }: LogReading): Waker {
  let interrupt: (() => void) | undefined;
  let isWoken = signal.aborted;
  const wake = (): void => {
    isWoken = true;
    interrupt?.();
  };
  signal.addEventListener("abort", wake, { once: true });
  onEnd?.(wake);
  return {
    async wait(ms) {
      if (!isWoken) {
        await new Promise<void>((resolve) => {
          const cancel = clock.after(ms, resolve);
          interrupt = () => {
            cancel();
            resolve();
          };
        });
      }
      isWoken = false;
    },
  };
}
