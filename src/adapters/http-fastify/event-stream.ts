import { Readable } from "node:stream";

import type { FastifyReply } from "fastify";

import { formatLogPosition, type LogChoice } from "../../contract/rest/log-position.ts";
import type { LogEvent, LogByteEvent } from "../../ports/control/logs.ts";
import type { Hold } from "./hold.ts";

/** The bytes buffered for a slow reader before backpressure pauses the source. */
const waitingBytes = 64 * 1024;

/** An SSE comment. It keeps the connection alive and exposes a dead one. */
export const heartbeat = ":\n\n";

/** Formats one SSE event. Each line of `data` becomes its own `data:` line, as SSE requires. */
export function formatEvent(event: {
  readonly name?: string;
  readonly id?: string;
  readonly data: string;
}): string {
  const name = event.name === undefined ? "" : `event: ${event.name}\n`;
  const id = event.id === undefined ? "" : `id: ${event.id}\n`;
  const { data } = event;
  const lines = /[\r\n]/.test(data) ? data.split(/\r\n|\r|\n/) : [data];
  return `${name}${id}${lines.map((line) => `data: ${line}\n`).join("")}\n`;
}

/** If both streams are read, the event name identifies each line's stream. */
export function formatLogEvent(event: LogEvent | LogByteEvent, choice: LogChoice): string {
  switch (event.kind) {
    case "line": {
      const id = formatLogPosition(event.position, choice);
      const line = { id, data: event.text };
      // A reader that does not know the field ignores it, and gets the marker as a line.
      const loss = event.loss ? `loss: ${JSON.stringify(event.loss)}\n` : "";
      return loss + formatEvent(choice === "both" ? { ...line, name: event.stream } : line);
    }
    case "bytes": {
      const { buffer, byteOffset, length } = event.bytes;
      const data = Buffer.from(buffer, byteOffset, length).toString("base64");
      return formatEvent({
        name: event.stream,
        id: formatLogPosition(event.position, choice),
        data,
      });
    }
    case "cut": {
      const { stream, sizeBytes, isTailOnly } = event;
      const data = JSON.stringify({ stream, sizeBytes, isTailOnly });
      return formatEvent({ name: "cut", id: formatLogPosition(event.position, choice), data });
    }
    case "skip": {
      const data = JSON.stringify({ stream: event.stream, sizeBytes: event.sizeBytes });
      return formatEvent({ name: "skip", id: formatLogPosition(event.position, choice), data });
    }
    case "idle":
      return heartbeat;
    case "end": {
      const { state, losses } = event;
      return formatEvent({ name: "end", data: JSON.stringify({ state, losses }) });
    }
  }
}

/** Sends an SSE response with backpressure. Aborts `hold` when the client disconnects. */
export function sendEvents(
  reply: FastifyReply,
  hold: Hold,
  events: AsyncGenerator<string>,
): FastifyReply {
  const stream = Readable.from(events, { objectMode: false, highWaterMark: waitingBytes });
  stream.once("close", () => {
    hold.abort();
    hold.release();
  });
  // Start the generator now: if destroyed before its first read, it would skip its cleanup.
  stream.read(0);
  return reply
    .header("cache-control", "no-store")
    .header("x-accel-buffering", "no")
    .type("text/event-stream; charset=utf-8")
    .send(stream);
}
