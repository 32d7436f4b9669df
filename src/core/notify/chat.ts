// A message in the form and the size that each chat server takes. Task text must stay text: it is
// never markup, and mentions nobody. @see docs/notifications.md#chat-servers

import { firstPassing } from "../sorted-list.ts";
import type { WebhookChannel } from "./channel.ts";
import { chatText } from "./formats.ts";
import type { Message } from "./message.ts";

interface ChatFormat {
  /** The server takes the title apart from the text. */
  readonly hasTitle?: true;
  body(text: string, message: Message): string;
  fits(body: string): boolean;
}

/** The address ending in `/slack` that Discord offers has Discord's limit. */
const chatCharactersMax = 2_000;
/** ntfy and Google Chat take 4,096. */
const shortBytesMax = 4_000;
/** Teams takes about 28 KB, which includes what it adds itself. */
const teamsBytesMax = 20_000;
/** Telegram takes 4,096. */
const telegramCharactersMax = 4_000;
const pushoverCharactersMax = 1_024;
/** Gotify's app is silent below 4. */
const gotifyPriority = 5;

const formats: Readonly<Record<Exclude<WebhookChannel["format"], "json">, ChatFormat>> = {
  slack: {
    body: (text, { url }) =>
      JSON.stringify({
        text: linked(fenced(entities(text)), url),
        unfurl_links: false,
        unfurl_media: false,
      }),
    fits: (body) => (JSON.parse(body) as { text: string }).text.length <= chatCharactersMax,
  },
  discord: {
    body: (text, { url }) =>
      JSON.stringify({ content: linked(fenced(text), url), allowed_mentions: { parse: [] } }),
    fits: (body) => (JSON.parse(body) as { content: string }).content.length <= chatCharactersMax,
  },
  "google-chat": {
    body: (text, { url }) =>
      JSON.stringify({ text: linked(fenced(text.replaceAll("<", "<\u200B")), url) }),
    fits: (body) => bytesOf(body) <= shortBytesMax,
  },
  teams: {
    body: (text, { url }) => JSON.stringify(adaptiveCard(text, url)),
    fits: (body) => bytesOf(body) <= teamsBytesMax,
  },
  ntfy: {
    hasTitle: true,
    body: (text, { url }) => linked(text, url),
    fits: (body) => bytesOf(body) <= shortBytesMax,
  },
  telegram: {
    body: (text, { url }) =>
      JSON.stringify({
        text: linked(text.replaceAll("@", "@\u200B"), url),
        disable_web_page_preview: true,
      }),
    fits: (body) => (JSON.parse(body) as { text: string }).text.length <= telegramCharactersMax,
  },
  gotify: {
    hasTitle: true,
    body: (text, { title, url }) =>
      JSON.stringify({
        title,
        message: linked(text, url),
        priority: gotifyPriority,
        extras: url && { "client::notification": { click: { url } } },
      }),
    fits: (body) => bytesOf(body) <= shortBytesMax,
  },
  pushover: {
    hasTitle: true,
    body: (text, { title, url }) => JSON.stringify({ title, message: text, url }),
    fits: (body) =>
      (JSON.parse(body) as { message: string }).message.length <= pushoverCharactersMax,
  },
};

/** Shortens the log from its start until the body fits, and only then the rest. */
export function webhookBody(format: WebhookChannel["format"], message: Message): string {
  if (format === "json") return JSON.stringify(message);
  const { hasTitle, fits } = formats[format];
  const body = (text: string) => formats[format].body(text, message);
  const { title, log = "" } = message;
  const head = hasTitle ? "" : `${title}\n\n`;
  const withEnd = (kept: number) => head + chatText(message, kept);
  const longest = (max: number, textOf: (size: number) => string): string => {
    const tooLong = firstPassing(0, max + 1, (size) => !fits(body(textOf(size))));
    return textOf(Math.max(0, tooLong - 1));
  };
  if (fits(body(withEnd(log.length)))) return body(withEnd(log.length));
  const bare = withEnd(0);
  if (fits(body(bare))) return body(longest(log.length - 1, withEnd));
  return body(longest(bare.length, (size) => `${bare.slice(0, size).toWellFormed()}…\n`));
}

function linked(text: string, url: string | undefined): string {
  return url === undefined ? text : `${text.trimEnd()}\n${url}`;
}

function bytesOf(text: string): number {
  return text.replaceAll(/[^\p{ASCII}]/gu, (one) => "x".repeat(one.length === 1 ? 3 : 4)).length;
}

/** Chat servers apply no markup in a code block. A zero-width space breaks fences and mentions. */
function fenced(text: string): string {
  return `\`\`\`\n${text.replaceAll(/[`@]/g, "$&\u200B")}\`\`\``;
}

function entities(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}

/** Unlike a TextBlock, a TextRun is not Markdown. It still evaluates `{{DATE(…)}}`. */
function adaptiveCard(text: string, url: string | undefined): object {
  const lines = text.replaceAll("{", "{\u200B").trimEnd().split("\n");
  const body = lines.map((line, index) => {
    const style = index === 0 ? { weight: "Bolder" } : { fontType: "Monospace" };
    const inlines = [{ type: "TextRun", text: line || " ", ...style }];
    return { type: "RichTextBlock", spacing: "None", inlines };
  });
  const actions = url && [{ type: "Action.OpenUrl", title: "Open in Blanket", url }];
  const content = {
    type: "AdaptiveCard",
    version: "1.2",
    msteams: { width: "Full" },
    body,
    actions,
  };
  const contentType = "application/vnd.microsoft.card.adaptive";
  return { type: "message", attachments: [{ contentType, content }] };
}
