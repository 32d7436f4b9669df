import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { Clock } from "../../ports/clock.ts";
import type { LogEvent, LogPosition, LogRequest } from "../../ports/control/logs.ts";
import type { ResultFiles } from "../files/result-files.ts";
import { newLines, tailAt, type NewLine, type Tail } from "./follow.ts";
import { lastLine, type LogLine } from "./lines.ts";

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

const pollIntervalMs = 100;
/** Keep-alive interval, because proxies and browsers drop silent connections. */
const keepAliveMs = 15_000;

/**
 * Yields the lines of a task's stdout and stderr, in the order in which they were written. With
 * `follow` it continues across attempts until the task ends; otherwise it stops at the current end
 * of the log. An unterminated last line is yielded only when its attempt or the stream ends. A
 * truncated file is read again from the start, as in `tail -F`.
 *
 * If the node that has the files is unreachable, a follower waits for it until the task ends.
 * @throws NODE_AWAY
 */
export async function* readLogEvents(
  { files, clock }: { readonly files: ResultFiles; readonly clock: Clock },
  reading: LogReading,
): AsyncGenerator<LogEvent> {
  const { follow, from, isEnded, signal, newestAttempt } = reading;
  const waker = createWaker(clock, reading);
  let log = openLog(reading, reading.attempt ?? from.attempt ?? newestAttempt(), from);
  let lastEventAt = clock.monotonic();

  while (!signal.aborted) {
    // Get the state before reading, or output written just before the end could be missed.
    const state = isEnded();
    const last = reading.attempt ?? newestAttempt();
    const grown = newLines(files, log, log.tails);
    for await (const { tail, line } of ignoreUnreachable(grown, follow, state)) {
      tail.delivered += line.bytes;
      yield lineEvent(log, tail, line);
      lastEventAt = clock.monotonic();
      if (signal.aborted) return;
    }
    const hasNextAttempt = log.attempt < last;
    if (hasNextAttempt || state !== undefined || !follow) yield* lastLines(log);
    if (hasNextAttempt) {
      log = openLog(reading, log.attempt + 1, startPosition);
      continue;
    }
    if (state !== undefined) yield { kind: "end", state };
    if (state !== undefined || !follow) return;
    if (clock.monotonic() - lastEventAt >= keepAliveMs) {
      yield { kind: "idle" };
      lastEventAt = clock.monotonic();
    }
    await waker.wait(pollIntervalMs);
  }
}

/** Treats an unreachable node as having no new output while an unfinished task is followed. */
async function* ignoreUnreachable(
  grown: AsyncIterable<NewLine>,
  follow: boolean,
  state: TaskState | undefined,
): AsyncGenerator<NewLine> {
  try {
    yield* grown;
  } catch (error) {
    const isUnreachable = error instanceof BlanketError && error.code === "NODE_AWAY";
    if (!isUnreachable || !follow || state !== undefined) throw error;
  }
}

/** The read state of one attempt's log. */
interface OpenLog {
  readonly id: TaskId;
  readonly attempt: number;
  readonly tails: readonly Tail[];
  /** Advanced as lines are delivered. Events carry a copy. */
  readonly position: Position;
}

type Position = { -readonly [Stream in LogStream]: number };

const startPosition: Position = { stdout: 0, stderr: 0 };

function openLog({ id, streams }: LogReading, attempt: number, from: LogPosition): OpenLog {
  const tails = streams.map((stream) => tailAt(stream, from));
  return { id, attempt, tails, position: { stdout: from.stdout, stderr: from.stderr } };
}

function lineEvent(
  { attempt, position }: OpenLog,
  { stream, delivered }: Tail,
  { text }: LogLine,
): LogEvent {
  position[stream] = delivered;
  return { kind: "line", stream, text, position: { ...position, attempt } };
}

function* lastLines(log: OpenLog): Generator<LogEvent> {
  for (const tail of log.tails) {
    const line = lastLine(tail.pending);
    if (line === undefined) continue;
    tail.delivered += line.bytes;
    yield lineEvent(log, tail, line);
  }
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
