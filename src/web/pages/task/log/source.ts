import { endpoint } from "../../../../client/api/endpoint.ts";
import { holeText } from "../../../../core/log/hole.ts";
import type { LogSizes } from "../../../../core/log/order.ts";
import type { LogPlace, LogPlaces } from "../../../../core/log/places.ts";
import type { LogStream } from "../../../../core/task/results.ts";
import { open } from "../../../api/request.ts";
import { serverEvents } from "../../../api/server-events.ts";
import { type Chunk, sizeOf } from "./buffer.ts";
import type { LogSource, SourceEvent } from "./feed.ts";
import type { LogFinder } from "./matches.ts";

export interface LogChoice {
  readonly id: string;
  readonly item?: number | undefined;
  readonly attempt: number;
  readonly stream: LogStream | "both";
}

/** Reads a log from `GET /task/:id/log/bytes`. Unless `isExact`, it skips what is not shown. */
export function logSource(choice: LogChoice, isExact = false): LogSource {
  const { id, item, attempt, stream } = choice;
  const log = { id, item, stream, attempt, skipOverwritten: !isExact };
  return async function* read({ from, before, tailBytes, follow }, signal) {
    const range = { follow, tailBytes, before: before && idOf(before, choice) };
    const headers = from === undefined ? {} : { "last-event-id": idOf(from, choice) };
    const response = await open(endpoint("GET /task/:id/log/bytes", { ...log, ...range }), {
      headers,
      signal,
    });
    yield { kind: "open", isTailOnly: response.headers.has("x-blanket-tail-only") };
    let lastId = "";
    for await (const { name, data } of serverEvents(response, (seen) => (lastId = seen))) {
      const end = positionOf(lastId, choice);
      if (name === "end") yield { kind: "end" };
      else if (name === "stdout" || name === "stderr")
        yield chunkEvent({ stream: name, bytes: decode(data), cutBytes: 0 }, end);
      else if (name === "cut" || name === "skip") {
        const gap = JSON.parse(data) as { stream: LogStream; sizeBytes: number; isTailOnly?: true };
        if (gap.isTailOnly) yield { kind: "open", isTailOnly: true };
        const sizes =
          name === "cut"
            ? { cutBytes: gap.sizeBytes }
            : { cutBytes: 0, skippedBytes: gap.sizeBytes };
        yield chunkEvent({ stream: gap.stream, bytes: new Uint8Array(), ...sizes }, end);
      }
    }
  };
}

function chunkEvent(content: Omit<Chunk, "start">, end: LogSizes): SourceEvent {
  const start = { ...end, [content.stream]: end[content.stream] - sizeOf(content) };
  return { kind: "chunk", chunk: { ...content, start } };
}

/** Searches a log with `GET /task/:id/log/find`. */
export function logFinder(choice: LogChoice): LogFinder {
  const { id, item, attempt, stream } = choice;
  return async (text, around, signal) => {
    const query = { id, item, attempt, stream, text, around: around && idOf(around, choice) };
    const response = await open(endpoint("GET /task/:id/log/find", query), { signal });
    for await (const { name, data } of serverEvents(response)) {
      if (name !== "places") continue;
      const found = JSON.parse(data) as LogPlaces<LogPlace & { position: string }>;
      const places = found.places.map(({ position, ...place }) =>
        Object.assign(place, { position: positionOf(position, choice) }),
      );
      return { ...found, places };
    }
    throw new Error("The search was interrupted. Try again.");
  };
}

function idOf(position: LogSizes, { stream, attempt }: LogChoice): string {
  const offsets = stream === "both" ? `${position.stdout}-${position.stderr}` : position[stream];
  return `${offsets}@${attempt}`;
}

function positionOf(id: string, { stream }: LogChoice): LogSizes {
  const [first = 0, second = 0] = id.split("-").map((part) => Number.parseInt(part, 10));
  return stream === "stderr" ? { stdout: 0, stderr: first } : { stdout: first, stderr: second };
}

function decode(base64: string): Uint8Array {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let index = 0; index < bytes.length; index += 1) bytes[index] = binary.charCodeAt(index);
  return bytes;
}

/** The whole log as it is now, with the streams interleaved, which no REST route has as a file. */
export async function wholeLog(choice: LogChoice): Promise<Blob> {
  const parts: Blob[] = [];
  let isTailOnly = false;
  for await (const event of logSource(choice, true)(
    { follow: false },
    new AbortController().signal,
  )) {
    if (event.kind === "open") isTailOnly ||= event.isTailOnly;
    if (event.kind !== "chunk") continue;
    const { bytes, cutBytes } = event.chunk;
    const cut = holeText({ from: 0, to: cutBytes, ...(isTailOnly && { isTailOnly }) });
    parts.push(new Blob([cutBytes > 0 ? `\n${cut}\n` : (bytes as Uint8Array<ArrayBuffer>)]));
  }
  return new Blob(parts);
}
