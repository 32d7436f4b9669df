import { joined } from "../../core/bytes.ts";
import { holeText } from "../../core/log/hole.ts";
import { lossOfCut } from "../../core/log/loss.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { LogEvent, LogByteEvent, LogPosition } from "../../ports/control/logs.ts";
import { nextLine, lastLine } from "./lines.ts";
import { type ReaderDeps, type LogReading, pollLog, keepAliveMs, type Flush } from "./reader.ts";

const pollIntervalMs = 100;

/** For each stream, the bytes that were read but not yielded yet. At most a line plus a chunk. */
type Pending = Record<LogStream, Uint8Array>;

const empty = new Uint8Array();

/**
 * As `readLogBytes`, but yields lines. An unterminated last line is yielded only when its attempt
 * or the stream ends. A cut appears as a line that says how much is missing.
 * @throws NODE_AWAY
 */
export async function* readLogEvents(
  deps: ReaderDeps,
  reading: LogReading,
): AsyncGenerator<LogEvent> {
  const { clock } = deps;
  const pending: Pending = { stdout: empty, stderr: empty };
  let lastEventAt = clock.monotonic();

  for await (const event of pollLog(deps, reading, pollIntervalMs)) {
    for (const next of eventsFor(pending, event)) {
      yield next;
      lastEventAt = clock.monotonic();
      if (reading.signal.aborted) return;
    }
    // A task that writes without ending its line, such as a progress bar, would look silent.
    if (clock.monotonic() - lastEventAt >= keepAliveMs) {
      yield { kind: "idle" };
      lastEventAt = clock.monotonic();
    }
  }
}

function* eventsFor(pending: Pending, event: LogByteEvent | Flush): Generator<LogEvent> {
  switch (event.kind) {
    case "bytes":
      return yield* wholeLines(pending, event);
    case "flush":
      for (const stream of event.streams) yield* partialLine(pending, stream, event.position);
      return;
    case "cut": {
      const { stream, position, sizeBytes, isTailOnly } = event;
      const hole = { from: position[stream] - sizeBytes, to: position[stream] };
      yield* partialLine(pending, stream, { ...position, [stream]: hole.from });
      const text = holeText({ ...hole, ...(isTailOnly && { isTailOnly }) });
      return yield { ...lineEvent(pending, stream, text, position), loss: lossOfCut(event) };
    }
    case "skip":
      return;
    case "idle":
    case "end":
      return yield event;
  }
}

function* wholeLines(
  pending: Pending,
  { stream, bytes: added, position }: Extract<LogByteEvent, { kind: "bytes" }>,
): Generator<LogEvent> {
  const bytes = joined(pending[stream], added);
  let start = 0;
  for (let line = nextLine(bytes, start); line !== undefined; line = nextLine(bytes, start)) {
    start += line.bytes;
    pending[stream] = bytes.subarray(start);
    yield lineEvent(pending, stream, line.text, position);
  }
  // Copy, so that a short remainder does not keep the whole chunk in memory.
  pending[stream] = bytes.slice(start);
}

function* partialLine(pending: Pending, stream: LogStream, read: LogPosition): Generator<LogEvent> {
  const line = lastLine(pending[stream]);
  pending[stream] = empty;
  if (line !== undefined) yield lineEvent(pending, stream, line.text, read);
}

/** A client that resumes must read the pending bytes again, so the position lies before them. */
function lineEvent(pending: Pending, stream: LogStream, text: string, read: LogPosition) {
  const stdout = read.stdout - pending.stdout.length;
  const stderr = read.stderr - pending.stderr.length;
  return { kind: "line", stream, text, position: { ...read, stdout, stderr } } as const;
}
