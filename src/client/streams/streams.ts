import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import type { WebSocket } from "ws";

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import {
  decodeFrame,
  encodeFrame,
  type Frame,
  type Link,
  type OpenFrame,
} from "../../core/stream/frames.ts";
import { apiOf } from "../api/call.ts";
import { endpoint } from "../api/endpoint.ts";
import { answeredError, unreachable } from "../failures.ts";
import type { Http } from "../http.ts";

export interface StreamRequests {
  /**
   * Opens a stream into a task, which stays open until its frames end or `signal` aborts. The last
   * frame is `exit`. Reading throws the node's error, or NODE_UNREACHABLE if the stream breaks off.
   */
  openStream(
    verb: "attach" | "exec" | "forward",
    id: string,
    open: Omit<OpenFrame, "kind">,
    signal?: AbortSignal,
  ): Promise<Link>;
  signal(id: string, signal: string): Promise<{ readonly id: string; readonly signal: string }>;
}

/** A function, so that creating a client does not load the limits. */
const silenceMsMax = () => 4 * limits.streamPingMs;
/**
 * Ctrl-C also ends an ssh that shares a login, and Node.js may report the closed connection before
 * the signal. A broken stream waits this long, so that its caller knows of the signal.
 */
const signalDelayMs = 50;

export function streamRequests(http: Http): StreamRequests {
  return {
    signal: (id, signal) => apiOf(http)("POST /task/:id/signal", { id }, { signal }).catch(tooOld),
    async openStream(verb, id, open, signal) {
      const { WebSocket, createWebSocketStream } = await import("ws");
      signal?.throwIfAborted();
      const { path } = endpoint(`GET /task/:id/${verb}`, { id });
      // Nothing happens in the task before the first frame, so another node may be tried.
      const link = await http.connect(async ({ url, base, ...connection }) => {
        const options = {
          ...connection,
          handshakeTimeout: silenceMsMax(),
          perMessageDeflate: false,
        };
        const socket = new WebSocket(base + path, options);
        const messages = createWebSocketStream(socket, { readableObjectMode: true });
        messages.on("error", () => undefined);
        const close = (): void => socket.terminate();
        signal?.addEventListener("abort", close);
        socket.once("close", () => signal?.removeEventListener("abort", close));
        await opened(socket, url).catch(tooOld);
        const send = (frame: Frame): Promise<void> =>
          new Promise((resolve) => socket.send(encodeFrame(frame), () => resolve()));
        return { send, frames: framesFrom(messages, close, url, signal) };
      }, signal);
      await link.send({ kind: "open", ...open });
      return link;
    },
  };
}

function opened(socket: WebSocket, url: string): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once("open", resolve).on("error", (error) => reject(unreachable(url, error)));
    socket.once("unexpected-response", (_request, answer: IncomingMessage) => {
      const { statusCode = 0, headers } = answer;
      text(answer)
        .then((body) => reject(answeredError(url, statusCode, body, headers.location)), reject)
        .finally(() => socket.terminate());
    });
  });
}

/** Silence counts only while the caller is reading. */
async function* framesFrom(
  messages: AsyncIterable<Uint8Array>,
  close: () => void,
  url: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<Frame> {
  let timer = setTimeout(close, silenceMsMax());
  try {
    for await (const message of messages) {
      clearTimeout(timer);
      const frame = decodeFrame(message);
      if (frame.kind === "error") throw new BlanketError(frame.code, frame.message);
      if (frame.kind !== "ping") yield frame;
      if (frame.kind === "exit") return;
      timer = setTimeout(close, silenceMsMax());
    }
  } catch (error) {
    if (error instanceof BlanketError) throw error;
  } finally {
    clearTimeout(timer);
    close();
  }
  if (signal?.aborted === false) await sleep(signalDelayMs);
  const message = `the stream to the task through ${url} broke off; check that its node is running.`;
  throw new BlanketError("NODE_UNREACHABLE", message, { url, reason: "ECONNRESET" });
}

function tooOld(error: unknown): never {
  if (!(error instanceof BlanketError) || error.code !== "ROUTE_UNKNOWN") throw error;
  const message =
    "entering a task is not supported on this node, which runs an older version; upgrade it.";
  throw new BlanketError("FEATURE_UNSUPPORTED", message);
}
