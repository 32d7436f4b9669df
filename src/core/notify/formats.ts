// A message as plain text, as a Slack payload and as a task's variables.

import { formatDuration } from "../duration.ts";
import type { Message } from "./message.ts";

/** Everything except the title. */
export function messageText(message: Message): string {
  const { duration, log = "", messages = [], count = 0 } = message;
  const fields = Object.entries({
    task: message.task,
    type: message.type,
    schedule: message.schedule,
    scheduled: message.scheduledAt,
    state: message.state,
    reason: message.reason,
    node: message.node,
    duration: typeof duration === "number" ? formatDuration(Math.round(duration * 1_000)) : null,
    time: message.at,
  }).flatMap(([label, value]) => (value ? [`${label.padEnd(10)}${value}`] : []));
  const listed = messages.map(({ task, title }) =>
    task ? `${task.slice(0, 8)}  ${title}` : title,
  );
  const more = count - messages.length;
  if (listed.length > 0 && more > 0) listed.push(`and ${more} more`);
  const parts = [fields.join("\n"), listed.join("\n"), log.trimEnd()];
  return `${parts.filter((part) => part !== "").join("\n\n")}\n`;
}

/**
 * All text goes into one code block, in which chat servers apply no markup. It is also escaped,
 * because push notifications and Slack's imitators read it differently.
 */
export function slackPayload(message: Message): object {
  const text = escapeChat(`${message.title}\n\n${messageText(message)}`);
  return { text: `\`\`\`\n${text}\`\`\``, unfurl_links: false, unfurl_media: false };
}

/** A zero-width space breaks up code fences and mentions. */
function escapeChat(text: string): string {
  return text
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll(/[`@]/g, "$&\u200B");
}

/** Every variable is always set, so that a type may require it. */
export function messageVariables(message: Message): Readonly<Record<string, string>> {
  return {
    NOTIFY_ID: message.id,
    NOTIFY_EVENT: message.event,
    NOTIFY_TASK: message.task ?? "",
    NOTIFY_TITLE: message.title,
    NOTIFY_TEXT: messageText(message),
    NOTIFY_JSON: JSON.stringify(message),
  };
}
