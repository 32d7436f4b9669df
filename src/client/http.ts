import type { Agent, ClientRequest, IncomingMessage, OutgoingHttpHeaders } from "node:http";
import type { AgentOptions } from "node:https";
import type { Socket } from "node:net";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";

import { BlanketError } from "../core/errors.ts";
import { isTaskId } from "../core/ids.ts";
import { version } from "../core/version.ts";
import { throughProxy } from "./connect/proxy-tunnel.ts";
import { createTunnel } from "./connect/ssh.ts";
import { answeredError, notBlanket, proxyError, shortWaitMs, unreachable } from "./failures.ts";

export interface HttpRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** Absolute path, including the query string. */
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: HttpBody;
  /** Idle timeout; 0 disables it. Defaults to the client's. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** Another node may get the request although this one may have it. Always true of a GET. */
  readonly isRepeatable?: boolean;
}

export type HttpBody =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "stream"; readonly open: () => Readable };

/** What a WebSocket needs to reach a node in the same way as a request. */
interface Connection {
  readonly url: string;
  /** The start of a request's URL. It differs from `url` over ssh. */
  readonly base: string;
  readonly agent: Agent;
  /** The agent for one WebSocket. A patient one must outlast minutes of silence. */
  streamAgent(isPatient: boolean, signal?: AbortSignal): Promise<Agent>;
  readonly headers: Record<string, string>;
}

/** Requests to a cluster. Every method throws the node's error, or NODE_UNREACHABLE. */
export interface Http {
  /** The address in use, which is one of `urls`. */
  readonly url: string;
  readonly urls: readonly string[];
  /** `use` must be safe to repeat with another node. */
  connect<T>(use: (connection: Connection) => Promise<T>, signal?: AbortSignal): Promise<T>;
  /** Returns the response with its body unread. */
  open(request: HttpRequest): Promise<IncomingMessage>;
  text(request: HttpRequest): Promise<{ readonly status: number; readonly text: string }>;
  /** The body is not validated against `T`. */
  json<T>(request: HttpRequest): Promise<T>;
  /** Closes all connections, which fails any pending requests. */
  close(): void;
}

export interface HttpOptions {
  /** No trailing slash and no credentials. */
  readonly url: string;
  readonly authorization?: string | undefined;
  /** The id of the task in which the client runs. Its requests are made for that task's owner. */
  readonly task?: string | undefined;
  /** The URL of a forward proxy. */
  readonly proxy?: string | undefined;
  /** CA certificates (PEM) to trust instead of the defaults of the process. */
  readonly ca?: string | undefined;
  /** The ssh command, for an ssh:// address. */
  readonly ssh?: string;
  readonly timeoutMs: number;
  readonly onRetry?: ((refusal: BlanketError) => void) | undefined;
  readonly recover?: ((refusal: BlanketError) => Promise<boolean>) | undefined;
}

/** `blanket wait -` can poll more tasks than a node accepts connections. */
const socketsMax = 64;

/**
 * Loads `node:http` with `getBuiltinModule`. An ESM import evaluates all its exports, which loads
 * the `fetch` implementation and doubles the command's startup time.
 */
function createSender(options: HttpOptions) {
  const { url, ssh } = options;
  const tunnel = ssh === undefined ? undefined : createTunnel(url, ssh);
  const base = tunnel?.base ?? url;
  const library = process.getBuiltinModule(base.startsWith("http:") ? "node:http" : "node:https");
  const agent = tunnel?.agent ?? new library.Agent(agentOptions(options));
  let isClosed = false;

  function send(request: HttpRequest): Promise<IncomingMessage> {
    refuseDots(request.path);
    const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
    const sent = library.request(base + request.path, {
      method: request.method,
      agent,
      headers: headersOf(options, request),
    });
    if (request.signal !== undefined) endOnAbort(sent, request.signal);
    const timeoutMs = request.timeoutMs ?? options.timeoutMs;
    if (timeoutMs > 0) endInSilence(sent, timeoutMs);
    sent.once("response", (answer) => {
      answer.once("end", () => stopSending(sent));
      if (answer.headers["content-type"]?.startsWith("text/event-stream")) tunnel?.setAside(sent);
      resolve(answer);
    });
    sent.once("error", (error) => {
      if (!isClosed && isFromStale(sent, error)) reject(new StaleConnectionError());
      else if (request.signal?.aborted === true || error instanceof BlanketError) reject(error);
      else if (tunnel === undefined) reject(failure(options, error));
      else resolve(tunnel.fail(sent, error));
    });
    writeBody(sent, request.body);
    return promise;
  }

  async function streamAgent(isPatient: boolean, signal?: AbortSignal): Promise<Agent> {
    const { proxy, timeoutMs } = options;
    if (tunnel !== undefined) return isPatient ? agentOver(tunnel.connectPatiently()) : agent;
    if (proxy === undefined || !url.startsWith("http:")) return agent;
    return agentOver(await throughProxy(url, proxy, { timeoutMs, signal }));
  }

  function close(): void {
    isClosed = true;
    agent.destroy();
    tunnel?.close();
  }

  return { base, agent, streamAgent, send, close, isClosed: () => isClosed };
}

function agentOver(socket: Socket): Agent {
  const http = process.getBuiltinModule("node:http");
  return Object.assign(new http.Agent(), { createConnection: () => socket });
}

/** Requests to one node. */
export function createHttp(options: HttpOptions): Http {
  const { url, authorization } = options;
  const { base, agent, streamAgent, send, close, isClosed } = createSender(options);
  const headers = authorization === undefined ? {} : { authorization };

  async function open(request: HttpRequest): Promise<IncomingMessage> {
    for (;;) {
      const answer = await untilLive(() => send(request));
      const status = answer.statusCode ?? 0;
      if (status >= 200 && status < 300) return answer;
      const error = answeredError(
        url,
        status,
        await readText(url, answer),
        answer.headers.location,
      );
      const waitMs = shortWaitMs(error);
      if (waitMs === undefined) {
        if (request.body?.kind !== "stream" && (await options.recover?.(error))) continue;
        throw error;
      }
      options.onRetry?.(error);
      // The jitter keeps clients that were refused together from returning together.
      await sleep(waitMs * (1 + Math.random() / 4), undefined, { signal: request.signal });
      if (isClosed()) throw error;
    }
  }

  async function text(request: HttpRequest) {
    const answer = await open(request);
    return { status: answer.statusCode ?? 0, text: await readText(url, answer) };
  }

  return {
    url,
    urls: [url],
    connect: (use) => use({ url, base, agent, streamAgent, headers }),
    open,
    text,
    async json<T>(request: HttpRequest) {
      return parseJson(url, (await text(request)).text) as T;
    },
    close,
  };
}

function agentOptions({ ca, proxy, timeoutMs }: HttpOptions): AgentOptions {
  const proxyEnv = { http_proxy: proxy, https_proxy: proxy };
  return {
    keepAlive: true,
    maxSockets: socketsMax,
    ...(ca === undefined ? {} : { ca }),
    // The agent's timeout bounds the wait for a tunnel, before the request has a socket.
    ...(proxy === undefined ? {} : { proxyEnv, timeout: timeoutMs }),
  };
}

/** URL parsing drops `.` and `..` segments, so the task id `.` would request the task list. */
function refuseDots(path: string): void {
  const dots = /\/(?<name>\.{1,2})(?=[/?]|$)/.exec(path)?.groups?.["name"];
  if (dots === undefined) return;
  throw new BlanketError("COMMAND_INVALID", `"${dots}" is not a valid name or id.`);
}

/** Like the request's option `signal`, whose set-up is slow in a new process. */
function endOnAbort(sent: ClientRequest, signal: AbortSignal): void {
  const end = () => void process.getBuiltinModule("node:stream").addAbortSignal(signal, sent);
  if (signal.aborted) return end();
  signal.addEventListener("abort", end);
  sent.once("close", () => signal.removeEventListener("abort", end));
}

/** Has a `code`, like a system error. */
class TimeoutError extends Error {
  readonly code = "TIMEOUT";
}

/**
 * Aborts the request if the node sends nothing for `timeoutMs`. Unread response data does not count
 * as idle time, because the consumer may be a pager or a slow disk.
 */
function endInSilence(sent: ClientRequest, timeoutMs: number): void {
  let answer: IncomingMessage | undefined;
  sent.once("response", (begun) => (answer = begun));
  sent.once("socket", (socket) => {
    const look = () => {
      const heard = socket.bytesRead;
      // Writing to a full pipe blocks this process, and timers then fire before pending reads.
      setImmediate(() => {
        if (sent.destroyed) return;
        const isUnread = answer !== undefined && (answer.complete || answer.readableLength > 0);
        if (isUnread || socket.bytesRead !== heard) socket.setTimeout(timeoutMs);
        else sent.destroy(new TimeoutError());
      });
    };
    socket.setTimeout(timeoutMs).on("timeout", look);
    sent.once("close", () => socket.off("timeout", look));
  });
}

/** The node closed a keep-alive connection just as we reused it. A GET is safe to retry. */
class StaleConnectionError extends Error {}

function isFromStale(sent: ClientRequest, error: Error): boolean {
  const isReset = "code" in error && error.code === "ECONNRESET";
  return isReset && sent.reusedSocket && sent.method === "GET";
}

/** Loops, because several pooled connections may be stale. */
async function untilLive(send: () => Promise<IncomingMessage>): Promise<IncomingMessage> {
  for (;;) {
    try {
      return await send();
    } catch (error) {
      if (!(error instanceof StaleConnectionError)) throw error;
    }
  }
}

function failure({ url, proxy }: HttpOptions, error: Error): BlanketError {
  const code = "code" in error ? error.code : undefined;
  if (typeof code === "string" && code.startsWith("HPE_")) return notBlanket(url, error);
  return (
    (proxy === undefined ? undefined : proxyError(url, proxy, error)) ?? unreachable(url, error)
  );
}

function headersOf(
  { authorization, task = "" }: HttpOptions,
  { headers, body }: HttpRequest,
): OutgoingHttpHeaders {
  return {
    accept: "application/json, text/event-stream, */*",
    "user-agent": `blanket/${version}`,
    ...(isTaskId(task) && { "blanket-task": task }),
    ...(authorization === undefined ? {} : { authorization }),
    ...(body?.kind === "text"
      ? { "content-type": "application/json", "content-length": Buffer.byteLength(body.text) }
      : {}),
    ...headers,
  };
}

function writeBody(sent: ClientRequest, body: HttpBody | undefined): void {
  if (body === undefined) sent.end();
  else if (body.kind === "text") sent.end(body.text);
  else {
    const stream = body.open();
    stream.once("error", (error) => sent.destroy(error));
    sent.once("close", () => stream.destroy());
    stream.pipe(sent);
  }
}

/**
 * An error response can arrive before the request body is fully sent. `node:http` then neither
 * finishes sending nor closes the connection, which would keep this process alive.
 */
function stopSending(sent: ClientRequest): void {
  if (!sent.writableFinished) sent.destroy();
}

/** @throws NODE_UNREACHABLE if the response is cut short */
function readText(url: string, answer: IncomingMessage): Promise<string> {
  // Listeners, because the first `for await` over a stream costs a command over a millisecond.
  return new Promise((resolve, reject) => {
    let text = "";
    const fail = (error: Error) => reject(unreachable(url, error));
    const closed = () => fail(answer.errored ?? new Error("the connection closed"));
    if (answer.destroyed) closed();
    answer.on("error", fail).on("close", closed);
    answer.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
    answer.on("end", () => {
      answer.off("close", closed);
      resolve(text);
    });
  });
}

export function parseJson(url: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw notBlanket(url, error);
  }
}
