import type { IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

import { readEvents, type ServerEvent } from "./event-reader.ts";
import { notBlanket, unreachable } from "./failures.ts";
import type { Http } from "./http.ts";
import { createRetry, policies } from "./retry.ts";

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

/** The extra pause after a refusal that is waited out. */
const waitOutMs = 1_000;

/** A connection that lasts this long resets the backoff, even if it delivered no events. */
const livedMs = 15_000;

/** A node sends a heartbeat every 15 s. Three missed heartbeats mean a dead connection. */
const silenceMs = 45_000;

/** Yields events indefinitely. If the connection drops, resumes after the last event received. */
export async function* followStream(http: Http, stream: EventStream): AsyncGenerator<ServerEvent> {
  let lastId: string | undefined;
  // Do not retry the first connection, because there is nothing to resume.
  let answer = await open(http, stream, lastId);
  let progress = 0;
  const retry = createRetry(policies.stream, stream);
  const seenId = (id: string): void => {
    lastId = id;
    progress += 1;
  };
  async function reopen(): Promise<IncomingMessage> {
    for (let failure: unknown = unreachable(http.url, undefined); ;) {
      await retry(failure, progress);
      try {
        return await open(http, stream, lastId);
      } catch (error) {
        if (await stream.waitsOut?.(error)) {
          progress += 1;
          await sleep(waitOutMs, undefined, stream);
        } else failure = error;
      }
    }
  }
  for (;;) {
    const openedAt = performance.now();
    try {
      for await (const event of readEvents(answer, seenId)) yield event;
    } catch (error) {
      if (stream.signal?.aborted === true) throw error;
    } finally {
      answer.destroy();
    }
    if (performance.now() - openedAt >= livedMs) progress += 1;
    answer = await reopen();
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
