// What a webhook's error response means: whether waiting can help, for how long, and why.

import { type IncomingMessage, STATUS_CODES } from "node:http";
import { unescape } from "node:querystring";

import { isTable } from "../../core/input/is-table.ts";
import { limits } from "../../core/limits.ts";
import type { HeartbeatChannel, WebhookChannel } from "../../core/notify/channel.ts";
import { receiverReason } from "../../core/notify/message-mask.ts";
import { Refusal } from "../../ports/courier.ts";

type Channel = WebhookChannel | HeartbeatChannel;
type Fields = Readonly<Record<string, unknown>>;

/** Request Timeout, Conflict, Locked, Too Early and Too Many Requests. */
const temporaryClientErrors = new Set([408, 409, 423, 425, 429]);
/** In Telegram, Pushover, Gotify, ntfy and Discord. Teams and Google Chat nest the last two. */
const reasonKeys = ["description", "errors", "errorDescription", "error", "message"];
/** The status is known already, so a slow body must not turn the try into a timeout. */
const bodyMsMax = 1_000;

export async function refusalIn(
  response: IncomingMessage,
  channel: Channel,
  { now, proxy }: { readonly now: number; readonly proxy: string | undefined },
): Promise<Refusal> {
  const { statusCode: status = 0 } = response;
  const body = await readBody(response);
  const fields = parseFields(body);
  const given = fields === undefined ? plainText(body) : reasonIn(fields);
  const reason = receiverReason(given, secretsOf(channel, proxy));
  const problem = `the receiver responded with ${status} ${STATUS_CODES[status] ?? ""}`.trim();
  const isNews = reason !== "" && reason.toLowerCase() !== STATUS_CODES[status]?.toLowerCase();
  const waitMs = waitMsIn(response, fields ?? {}, now);
  return new Refusal(problem + detailsOf(status, channel, isNews ? reason : undefined), {
    isLasting: status < 500 && !temporaryClientErrors.has(status),
    retryAfterMs: waitMs > 0 ? Math.min(Math.ceil(waitMs), limits.retryAfterMsMax) : 0,
  });
}

function detailsOf(status: number, { kind }: Channel, reason: string | undefined): string {
  if (status >= 300 && status < 400) return "; redirects are not followed";
  if (reason !== undefined) return `: ${reason}`;
  const isAboutBody = kind === "webhook" && [400, 413, 415, 422].includes(status);
  return isAboutBody ? "; check that the channel's format suits this server" : "";
}

/** Empty unless the body is whole, because a secret that is cut in two escapes its mask. */
function readBody(response: IncomingMessage): Promise<string> {
  return new Promise((resolve) => {
    let body = "";
    const timer = setTimeout(() => response.destroy(), bodyMsMax).unref();
    response.setEncoding("utf8").on("data", (chunk: string) => {
      body += chunk;
      if (body.length > limits.refusalCharactersMax) response.destroy();
    });
    response.once("end", () => resolve(body.length > limits.refusalCharactersMax ? "" : body));
    response.once("close", () => {
      clearTimeout(timer);
      resolve("");
    });
  });
}

function parseFields(body: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(body);
    return isTable(value) ? value : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Slack answers with a word such as `invalid_token`. A page of HTML has no short reason. */
function plainText(body: string): string {
  return body.trimStart().startsWith("<") ? "" : body;
}

function reasonIn(fields: Fields): string {
  const textsOf = (value: unknown): readonly unknown[] =>
    isTable(value) ? reasonKeys.map((key) => value[key]) : [value];
  const reasons = reasonKeys.map((key) =>
    [fields[key]]
      .flat()
      .flatMap(textsOf)
      .filter((text) => typeof text === "string")
      .join("; "),
  );
  return reasons.find((reason) => reason !== "") ?? "";
}

/**
 * `Retry-After` is in seconds, or is a date. But Discord gives it in milliseconds on a URL without
 * an API version, so the other forms come first. Its body has had milliseconds too, always whole.
 * `X-RateLimit-Reset-After` is in seconds, but leaves out Discord's limit for each chat.
 * @see https://github.com/discord/discord-api-docs/issues/2360
 * @see https://github.com/discord/discord-api-docs/issues/4043
 */
function waitMsIn({ statusCode, headers }: IncomingMessage, fields: Fields, now: number): number {
  // Telegram has it among its `parameters`.
  const holder = isTable(fields["parameters"]) ? fields["parameters"] : fields;
  const inBody = Number(holder["retry_after"]);
  const resetAfter = Number(headers["x-ratelimit-reset-after"]);
  const forms = Number.isInteger(inBody) ? [resetAfter, inBody] : [inBody, resetAfter];
  const seconds = statusCode === 429 ? forms.find((form) => form > 0) : undefined;
  if (seconds !== undefined) return seconds * 1_000;
  const header = headers["retry-after"] ?? "";
  return /^[\d.]+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - now;
}

/** Any part of an address or a header can be the secret, and a server may quote it alone. */
function secretsOf(channel: Channel, proxy: string | undefined): readonly string[] {
  const urls = [channel.url, proxy ?? ""].flatMap((url) => URL.parse(url) ?? []);
  const headers = Object.values(channel.headers ?? {});
  const values = [
    ...urls.flatMap(secretsInUrl),
    ...headers,
    ...headers.map((value) =>
      Buffer.from(/^Basic (.+)/i.exec(value)?.[1] ?? "", "base64").toString(),
    ),
    ...(channel.kind === "webhook" && channel.secret ? [channel.secret] : []),
  ];
  const parts = values.flatMap((value) => value.split(/[\s:=,;]+/));
  return [...urls.map(({ hostname }) => hostname), ...values, ...parts];
}

function secretsInUrl({ username, password, pathname, search }: URL): readonly string[] {
  const login = password === "" ? username : `${username}:${password}`;
  // Telegram's token follows `bot` without a separator.
  const segments = pathname.split("/").flatMap((one) => [one, one.replace(/^bot/, "")]);
  const parameters = search.slice(1).split("&");
  const written = [login, ...segments, ...parameters.map((one) => one.slice(one.indexOf("=") + 1))];
  return written.flatMap((one) => [one, unescape(one), unescape(one.replaceAll("+", " "))]);
}
