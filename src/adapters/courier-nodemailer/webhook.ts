import { createHmac } from "node:crypto";
import http, { type IncomingMessage, type OutgoingHttpHeaders } from "node:http";
import https from "node:https";

import { limits } from "../../core/limits.ts";
import {
  type Endpoint,
  type HeartbeatChannel,
  recipientParameters,
  type WebhookChannel,
} from "../../core/notify/channel.ts";
import { webhookBody } from "../../core/notify/chat.ts";
import type { Message } from "../../core/notify/message.ts";
import { Refusal } from "../../ports/courier.ts";
import { certificateProblem } from "./certificate.ts";
import { refusalIn } from "./refusal.ts";

interface CallFacts {
  readonly now: number;
  readonly signal: AbortSignal;
  readonly proxy: string | undefined;
}

/**
 * Healthchecks answers a ping that it drops with status 200 and one of these bodies.
 * @see https://healthchecks.io/docs/http_api/
 */
const droppedPings = new Map([
  [
    "OK (not found)",
    { why: "the monitor has no check with this URL; correct the channel's url", isLasting: true },
  ],
  [
    "OK (rate limited)",
    {
      why: "the monitor gets too many calls and ignored this one; call it less often",
      isLasting: false,
    },
  ],
]);

/**
 * Sends a message. It follows no redirect. Its errors never quote the URL, which is often the
 * secret.
 * @see https://www.standardwebhooks.com
 */
export async function call(
  channel: WebhookChannel | HeartbeatChannel,
  message: Message,
  facts: CallFacts,
): Promise<void> {
  // Every monitor takes a GET, and some take nothing else.
  const { body, headers } = channel.kind === "webhook" ? contentOf(channel, message, facts) : {};
  const all = { "user-agent": "blanket", ...headers, ...channel.headers };
  const response = await request(channel, all, body, facts);
  const { statusCode: status = 0 } = response;
  if (status < 200 || status >= 300) throw await refusalIn(response, channel, facts);
  const dropped = status === 200 ? await whyDropped(response) : undefined;
  response.destroy();
  if (dropped !== undefined) throw new Refusal(dropped.why, { isLasting: dropped.isLasting });
}

/** Reads only as long as the body can still be one of `droppedPings`. */
function whyDropped(response: IncomingMessage) {
  return new Promise<ReturnType<typeof droppedPings.get>>((resolve) => {
    let body = "";
    response.setEncoding("utf8").on("data", (chunk: string) => {
      body += chunk;
      const canMatch = [...droppedPings.keys()].some((known) => `${known}\n`.startsWith(body));
      if (!canMatch) response.destroy();
    });
    response.once("close", () => resolve(droppedPings.get(body.trim())));
  });
}

function contentOf(
  channel: WebhookChannel,
  message: Message,
  { now }: CallFacts,
): { readonly body?: string; readonly headers?: OutgoingHttpHeaders } {
  const { secret, format } = channel;
  const body = bodyOf(channel, message);
  const timestamp = String(Math.floor(now / 1_000));
  // ntfy reads a header that is encoded as in a mail (RFC 2047).
  const title = `=?UTF-8?B?${Buffer.from(message.title).toString("base64")}?=`;
  const headers = {
    ...(format === "ntfy"
      ? {
          "content-type": "text/plain; charset=utf-8",
          title,
          ...(message.url && { click: message.url }),
        }
      : { "content-type": "application/json" }),
    "webhook-id": message.id,
    "webhook-timestamp": timestamp,
    ...(secret && { "webhook-signature": sign(secret, `${message.id}.${timestamp}.${body}`) }),
  };
  return { body, headers };
}

function bodyOf({ format, url }: WebhookChannel, message: Message): string {
  const body = webhookBody(format, message);
  if (recipientParameters[format] === undefined) return body;
  const parameters = Object.fromEntries(new URL(url).searchParams);
  return JSON.stringify({ ...parameters, ...(JSON.parse(body) as object) });
}

function request(
  { url, ca }: Endpoint,
  headers: OutgoingHttpHeaders,
  body: string | undefined,
  { signal, proxy }: CallFacts,
): Promise<IncomingMessage> {
  const protocol = url.startsWith("https:") ? https : http;
  // The agent's timeout ends the wait for a tunnel, before the request has a socket.
  const tunnel = {
    proxyEnv: { http_proxy: proxy, https_proxy: proxy },
    timeout: limits.messageSendMsMax,
  };
  const agent = proxy !== undefined && new protocol.Agent(tunnel);
  const method = body === undefined ? "GET" : "POST";
  const subject = agent ? "the request through the proxy" : "the request";
  return new Promise((resolve, reject) => {
    const sent = protocol.request(url, { method, headers, signal, agent, ca }, resolve);
    // A try in progress must not delay the node's exit; it is repeated after the restart.
    sent.on("socket", (socket) => socket.unref());
    sent.on("error", ({ code = "unknown error" }: NodeJS.ErrnoException) =>
      reject(new Error(`${subject} failed: ${certificateProblem(code, ca) ?? code}`)),
    );
    // An unexpected protocol upgrade closes the request without a response or an error.
    sent.on("close", () => reject(new Error("the connection closed without a response")));
    sent.end(body);
  });
}

function sign(secret: string, content: string): string {
  return `v1,${createHmac("sha256", Buffer.from(secret, "base64")).update(content).digest("base64")}`;
}
