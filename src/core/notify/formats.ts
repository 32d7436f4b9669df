// A message as plain text and as a task's variables.

import { formatDuration } from "../duration.ts";
import { shortIdDigits } from "../ids.ts";
import { limits } from "../limits.ts";
import { endOf, type Message, oneLine } from "./message.ts";

/** Only an account goes before the title, because a home's one owner would be noise there. */
export function headline({ account, title }: Message): string {
  return account === undefined ? title : `${account}: ${title}`;
}

/** The body of a mail. Its first line is the title, which usually has the reason. */
export function mailText(message: Message): string {
  const { title, reason } = message;
  const rest = reason && title.includes(reason) ? { ...message, reason: null } : message;
  return paragraphs([title, logsHint(message), messageText(rest).trimEnd()]);
}

/** Names the task whose log the message quotes. */
function logsHint({ event, task, failed, log }: Message): string {
  const id = failed ? failed.find(({ node }) => node !== null)?.task : task;
  if (event !== "failure" || log === undefined || !id) return "";
  return `For the whole log, run: blanket logs ${id.slice(0, shortIdDigits)}`;
}

/** Everything except the title. */
export function messageText(message: Message): string {
  const { log = "" } = message;
  const fields = Object.entries({
    task: message.task,
    type: message.type,
    owner: message.owner,
    program: message.program,
    schedule: message.schedule,
    scheduled: message.scheduledAt,
    state: message.state,
    reason: message.reason,
    node: message.node,
    duration: durationText(message),
    time: message.at,
    link: message.url,
  }).flatMap(([label, value]) => (value ? [`${label.padEnd(10)}${value}`] : []));
  return paragraphs([fields.join("\n"), listedText(message), failedText(message), log.trimEnd()]);
}

/**
 * The text below the title of a push or chat message, with `kept` characters of the log. A phone
 * shows only its first lines, so the error comes first and the ids last.
 */
export function chatText(message: Message, kept: number): string {
  const { title, reason, log = "", program, task, node, schedule, type, at } = message;
  const id = task?.slice(0, shortIdDigits);
  const owner = message.owner && `by ${message.owner}`;
  const facts = [schedule ?? type, program, owner, id, node, durationText(message), at];
  return paragraphs([
    lastLogLine(message),
    reason && !title.includes(reason) ? reason : "",
    listedText(message),
    failedText(message),
    endOf(log, kept).trimEnd(),
    facts.filter(Boolean).join(", "),
  ]);
}

/** A failed command usually ends with its error. A log of one line needs no such lead. */
function lastLogLine({ event, log = "" }: Message): string {
  const lines = log.trim().split("\n");
  if (event !== "failure" || lines.length === 1) return "";
  return oneLine(lines.at(-1) ?? "", limits.messageLineCharactersMax);
}

function paragraphs(parts: readonly string[]): string {
  return `${parts.filter((part) => part !== "").join("\n\n")}\n`;
}

function durationText({ duration }: Message): string | null {
  return typeof duration === "number" ? formatDuration(Math.round(duration * 1_000)) : null;
}

function listedText({ messages = [], count = 0, owner: common }: Message): string {
  const listed = messages.map(({ task, owner, title }) =>
    [task?.slice(0, shortIdDigits), common === undefined && owner, title]
      .filter(Boolean)
      .join("  "),
  );
  const more = count - messages.length;
  if (listed.length > 0 && more > 0) listed.push(`and ${more} more`);
  return listed.join("\n");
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
    NOTIFY_OWNER: message.owner ?? "",
    NOTIFY_TITLE: message.title,
    NOTIFY_TEXT: messageText(message),
    NOTIFY_JSON: JSON.stringify(message),
  };
}
