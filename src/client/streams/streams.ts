import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import type { WebSocket } from "ws";

import { formatDuration } from "../../core/duration.ts";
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
import { type SilenceOptions, watchSilence } from "./silence.ts";

interface StreamOptions {
  /**
   * The caller opens the stream again if it breaks off, so 20 s of silence end it. Otherwise it is
   * kept for 10 minutes. By default, this is true only for `attach`.
   */
  readonly canResume?: boolean;
}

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
    options?: StreamOptions,
  ): Promise<Link>;
  signal(id: string, signal: string): Promise<{ readonly id: string; readonly signal: string }>;
}

/** A function, so that creating a client does not load the limits. */
const shortSilenceMs = () => 4 * limits.streamPingMs;
/**
 * Ctrl-C also ends an ssh that shares a login, and Node.js may report the closed connection before
 * the signal. A broken stream waits this long, so that its caller knows of the signal.
 */
const signalDelayMs = 50;

export function streamRequests(
  http: Http,
  onSilence?: (isSilent: boolean) => void,
): StreamRequests {
  return {
    signal: (id, signal) => apiOf(http)("POST /task/:id/signal", { id }, { signal }),
    async openStream(verb, id, open, signal, { canResume = verb === "attach" } = {}) {
      const { WebSocket, createWebSocketStream } = await import("ws");
      signal?.throwIfAborted();
      const { path } = endpoint(`GET /task/:id/${verb}`, { id });
      // Nothing happens in the task before the first frame, so another node may be tried.
      const link = await http.connect(async ({ url, base, headers, streamAgent }) => {
        const agent = await streamAgent(!canResume, signal);
        const socket = new WebSocket(base + path, {
          agent,
          headers,
          handshakeTimeout: shortSilenceMs(),
          perMessageDeflate: false,
        });
        const messages = createWebSocketStream(socket, { readableObjectMode: true });
        messages.on("error", () => undefined);
        const close = (): void => socket.terminate();
        signal?.addEventListener("abort", close);
        socket.once("close", () => signal?.removeEventListener("abort", close));
        const silence = canResume ? impatient() : patient(socket, onSilence);
        await opened(socket, url);
        onSilence?.(false);
        const send = (frame: Frame): Promise<void> =>
          new Promise((resolve) => socket.send(encodeFrame(frame), () => resolve()));
        return { send, frames: framesFrom(messages, { close, url, signal, ...silence }) };
      }, signal);
      await link.send({ kind: "open", ...open });
      return link;
    },
  };
}

type Patience = Omit<SilenceOptions, "giveUp">;

function impatient(): Patience {
  return { silenceMsMax: shortSilenceMs(), onChange: () => undefined };
}

function patient(socket: WebSocket, onSilence?: (isSilent: boolean) => void): Patience {
  const silenceMsMax = limits.streamSilenceMsMax;
  // With the agent's TCP keepalive, the kernel would give up after 11 s.
  socket.once("upgrade", (answer) => answer.socket.setKeepAlive(true, silenceMsMax));
  function onChange(isSilent: boolean): void {
    // If the node has dropped the connection while this machine slept, this gets a reset.
    if (isSilent) socket.ping();
    onSilence?.(isSilent);
  }
  return { silenceMsMax, onChange };
}

function opened(socket: WebSocket, url: string): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once("open", resolve).on("error", (error) => reject(unreachable(url, error)));
    socket.once("unexpected-response", (_request, answer: IncomingMessage) => {
      text(answer)
        .then((body) => reject(refusal(url, answer, body)), reject)
        .finally(() => socket.terminate());
    });
  });
}

function refusal(url: string, { statusCode = 0, headers }: IncomingMessage, body: string) {
  const error = answeredError(url, statusCode, body, headers.location);
  // A node's answer to a request without `Upgrade`, which this one had.
  if (error.code !== "BODY_MALFORMED") return error;
  const message = `a proxy on the way to ${url} removed the WebSocket upgrade; have it pass the Upgrade and Connection headers. In nginx, set "proxy_http_version 1.1", "proxy_set_header Upgrade $http_upgrade" and "proxy_set_header Connection upgrade".`;
  return new BlanketError(error.code, message, { url, reason: "UPGRADE_REMOVED" });
}

interface Reading extends Patience {
  readonly close: () => void;
  readonly url: string;
  readonly signal: AbortSignal | undefined;
}

async function* framesFrom(
  messages: AsyncIterable<Uint8Array>,
  { close, url, signal, ...patience }: Reading,
): AsyncGenerator<Frame> {
  let isGivenUp = false;
  function giveUp(): void {
    isGivenUp = true;
    close();
  }
  const silence = watchSilence({ ...patience, giveUp });
  try {
    for await (const message of messages) {
      silence.heard();
      const frame = decodeFrame(message);
      if (frame.kind === "error") throw new BlanketError(frame.code, frame.message);
      if (frame.kind !== "ping") yield frame;
      if (frame.kind === "exit") return;
      silence.listen();
    }
  } catch (error) {
    if (error instanceof BlanketError) throw error;
  } finally {
    silence.stop();
    close();
  }
  if (isGivenUp) {
    const message = `gave up the connection to ${url} after ${formatDuration(patience.silenceMsMax)} of silence; check the network, and try again.`;
    throw new BlanketError("NODE_UNREACHABLE", message, { url, reason: "TIMEOUT" });
  }
  if (signal?.aborted === false) await sleep(signalDelayMs);
  const message = `the stream to the task through ${url} broke off, because a network failed or a node stopped; try again.`;
  throw new BlanketError("NODE_UNREACHABLE", message, { url, reason: "ECONNRESET" });
}
