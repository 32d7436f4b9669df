import { createHmac } from "node:crypto";
import { request as httpRequest, STATUS_CODES } from "node:http";
import { request as httpsRequest } from "node:https";

import type { WebhookChannel } from "../../core/notify/channel.ts";
import { slackPayload } from "../../core/notify/formats.ts";
import type { Message } from "../../core/notify/message.ts";

/**
 * Posts a message. It follows no redirect and reads no response body, and its errors hold only
 * codes, because the URL is often the secret.
 * @see https://www.standardwebhooks.com
 */
export async function post(
  { url, secret, format }: WebhookChannel,
  message: Message,
  now: number,
  signal: AbortSignal,
): Promise<void> {
  const body = JSON.stringify(format === "slack" ? slackPayload(message) : message);
  const timestamp = String(Math.floor(now / 1_000));
  const headers = {
    "content-type": "application/json",
    "user-agent": "blanket",
    "webhook-id": message.id,
    "webhook-timestamp": timestamp,
    ...(secret && { "webhook-signature": sign(secret, `${message.id}.${timestamp}.${body}`) }),
  };
  const status = await new Promise<number>((resolve, reject) => {
    const send = url.startsWith("https:") ? httpsRequest : httpRequest;
    const request = send(url, { method: "POST", headers, signal, agent: false }, (response) => {
      resolve(response.statusCode ?? 0);
      response.destroy();
    });
    // A try in progress must not delay the node's exit; it is repeated after the restart.
    request.on("socket", (socket) => socket.unref());
    request.on("error", ({ code }: NodeJS.ErrnoException) =>
      reject(new Error(`the request failed: ${code ?? "unknown error"}`)),
    );
    // An unexpected protocol upgrade closes the request without a response or an error.
    request.on("close", () => reject(new Error("the connection closed without a response")));
    request.end(body);
  });
  if (status >= 200 && status < 300) return;
  const advice = status >= 300 && status < 400 ? "; redirects are not followed" : "";
  throw new Error(
    `the receiver responded with ${status} ${STATUS_CODES[status] ?? ""}`.trim() + advice,
  );
}

function sign(secret: string, content: string): string {
  return `v1,${createHmac("sha256", Buffer.from(secret, "base64")).update(content).digest("base64")}`;
}
