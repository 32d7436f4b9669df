import { endpoint } from "../../../../client/api/endpoint.ts";
import { holeText } from "../../../../core/log/hole.ts";
import type { LogSizes } from "../../../../core/log/order.ts";
import type { LogStream } from "../../../../core/task/results.ts";
import { open } from "../../../api/request.ts";
import { serverEvents } from "../../../api/server-events.ts";
import type { LogSource, SourceEvent } from "./feed.ts";

export interface LogChoice {
  readonly id: string;
  readonly item?: number | undefined;
  readonly attempt: number;
  readonly stream: LogStream | "both";
}

/** Reads a log from `GET /task/:id/log/bytes`. */
export function logSource(choice: LogChoice): LogSource {
  const { id, item, attempt, stream } = choice;
  return async function* read({ from, before, tailBytes, follow }, signal) {
    const query = { stream, attempt, follow, tailBytes, before: before && idOf(before, choice) };
    const headers = from === undefined ? {} : { "last-event-id": idOf(from, choice) };
    const response = await open(endpoint("GET /task/:id/log/bytes", { id, item, ...query }), {
      headers,
      signal,
    });
    yield { kind: "open", isTailOnly: response.headers.has("x-blanket-tail-only") };
    let lastId = "";
    for await (const { name, data } of serverEvents(response, (seen) => (lastId = seen))) {
      if (name === "end") yield { kind: "end" };
      else if (name === "stdout" || name === "stderr")
        yield chunkEvent(name, decode(data), 0, positionOf(lastId, choice));
      else if (name === "cut") {
        const cut = JSON.parse(data) as { stream: LogStream; sizeBytes: number; isTailOnly?: true };
        if (cut.isTailOnly) yield { kind: "open", isTailOnly: true };
        yield chunkEvent(cut.stream, new Uint8Array(), cut.sizeBytes, positionOf(lastId, choice));
      }
    }
  };
}

function chunkEvent(
  stream: LogStream,
  bytes: Uint8Array,
  cutBytes: number,
  end: LogSizes,
): SourceEvent {
  const start = { ...end, [stream]: end[stream] - bytes.length - cutBytes };
  return { kind: "chunk", chunk: { stream, start, bytes, cutBytes } };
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
  for await (const event of logSource(choice)({ follow: false }, new AbortController().signal)) {
    if (event.kind === "open") isTailOnly ||= event.isTailOnly;
    if (event.kind !== "chunk") continue;
    const { bytes, cutBytes } = event.chunk;
    const cut = holeText({ from: 0, to: cutBytes, ...(isTailOnly && { isTailOnly }) });
    parts.push(new Blob([cutBytes > 0 ? `\n${cut}\n` : (bytes as Uint8Array<ArrayBuffer>)]));
  }
  return new Blob(parts);
}
