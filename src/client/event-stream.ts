import type { IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

import { readEvents, type ServerEvent } from "./event-reader.ts";
import { mayPass, notBlanket, unreachable } from "./failures.ts";
import type { Http } from "./http.ts";

/** An event stream that can resume from `Last-Event-ID`. */
export interface EventStream {
  /** Absolute path, including the query string. */
  readonly path: string;
  readonly signal?: AbortSignal | undefined;
  /** Called when a new connection continues the stream. */
  readonly onResume?: () => void;
  /** Whether this refusal to continue the stream is worth waiting out, however long that takes. */
  readonly waitsOut?: (error: unknown) => Promise<boolean>;
}

/** Reconnect delays, about 30 s in total. */
const pausesMs = [100, 250, 500, 1_000, 2_000, 4_000, 8_000, 15_000];

/** A connection that lasts this long resets the backoff, even if it delivered no events. */
const livedMs = 15_000;

/** A node sends a heartbeat every 15 s. Three missed heartbeats mean a dead connection. */
const silenceMs = 45_000;

/** Yields events indefinitely. If the connection drops, resumes after the last event received. */
export async function* followStream(http: Http, stream: EventStream): AsyncGenerator<ServerEvent> {
  let lastId: string | undefined;
  // Do not retry the first connection, because there is nothing to resume.
  let answer = await open(http, stream, lastId);
  let pauses = [...pausesMs];
  const seenId = (id: string): void => {
    lastId = id;
    pauses = [...pausesMs];
  };
  for (;;) {
    const openedAt = performance.now();
    try {
      for await (const event of readEvents(answer, seenId)) yield event;
    } catch (error) {
      if (stream.signal?.aborted === true) throw error;
    } finally {
      answer.destroy();
    }
    if (performance.now() - openedAt >= livedMs) pauses = [...pausesMs];
    answer = await reopen(http, stream, lastId, pauses);
    stream.onResume?.();
  }
}

/** Yields the events of a stream that ends. With several nodes, resumes it if it breaks off. */
export async function* readStream(http: Http, stream: EventStream): AsyncGenerator<ServerEvent> {
  let headers = {};
  for (let tries = 1; ; tries += 1) {
    const answer = await http.open({ method: "GET", ...stream, headers });
    try {
      return yield* readEvents(answer.setEncoding("utf8"), (id) => {
        headers = { "last-event-id": id };
      });
    } catch (error) {
      if (stream.signal?.aborted === true || tries === http.urls.length) throw error;
    }
  }
}

/** Consumes `pauses`, and throws the last error when none are left. */
async function reopen(
  http: Http,
  stream: EventStream,
  lastId: string | undefined,
  pauses: number[],
): Promise<IncomingMessage> {
  let failure: unknown = unreachable(http.url, undefined);
  for (let pause = pauses.shift(); pause !== undefined; pause = pauses.shift()) {
    await sleep(pause, undefined, { signal: stream.signal });
    try {
      return await open(http, stream, lastId);
    } catch (error) {
      if (await stream.waitsOut?.(error))
        pauses.splice(0, Infinity, ...pausesMs.filter((ms) => ms >= 1_000));
      else if (!mayPass(error)) throw error;
      failure = error;
    }
  }
  throw failure;
}

async function open(
  http: Http,
  { path, signal }: EventStream,
  lastId: string | undefined,
): Promise<IncomingMessage> {
  const answer = await http.open({
    method: "GET",
    path,
    timeoutMs: silenceMs,
    headers: lastId === undefined ? {} : { "last-event-id": lastId },
    signal,
  });
  // A proxy's login page would otherwise look like a stream that keeps ending without events.
  if (answer.headers["content-type"]?.startsWith("text/html") === true) {
    answer.destroy();
    throw notBlanket(http.url);
  }
  answer.setEncoding("utf8");
  return answer;
}
