// A message as plain text and as a task's variables.

import { formatDuration } from "../duration.ts";
import { limits } from "../limits.ts";
import { endOf, type Message } from "./message.ts";

/** Everything except the title. */
export function messageText(message: Message): string {
  const { duration, log = "", messages = [], count = 0 } = message;
  const fields = Object.entries({
    task: message.task,
    type: message.type,
    command: message.command,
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
  const parts = [fields.join("\n"), listed.join("\n"), failedText(message), log.trimEnd()];
  return `${parts.filter((part) => part !== "").join("\n\n")}\n`;
}

function failedText({ failed = [], moreFailed = 0, log }: Message): string {
  const lines = failed.map(({ path, item, node, exitCode, reason, state }) => {
    const code = exitCode ? `exit code ${exitCode}` : null;
    const why = [...new Set([code, reason])].filter(Boolean).join(": ") || state;
    return `${path}${item ? ` (${item})` : ""}${node ? ` on ${node}` : ""}: ${why}`;
  });
  if (moreFailed > 0) lines.push(`and ${moreFailed} more`);
  const logged = failed.find(({ node }) => node !== null);
  if (logged && log) lines.push("", `The log of ${logged.path} ends with:`);
  return lines.join("\n");
}

/** Every variable is always set, so that a type may require it. */
export function messageVariables(whole: Message): Readonly<Record<string, string>> {
  // The variables must fit a task's spec.
  const log = whole.log?.replace(/^\[cut\]\n/, " ");
  const isLong = log !== undefined && log.length > limits.messageLogCharactersMax;
  const message = isLong ? { ...whole, log: endOf(log, limits.messageLogCharactersMax) } : whole;
  return {
    NOTIFY_ID: message.id,
    NOTIFY_EVENT: message.event,
    NOTIFY_TASK: message.task ?? "",
    NOTIFY_TITLE: message.title,
    NOTIFY_TEXT: messageText(message),
    NOTIFY_JSON: JSON.stringify(message),
  };
}
