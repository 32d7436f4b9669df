import { describeCounts, withoutCounts } from "../group/counts.ts";
import type { Failure } from "../group/failures.ts";
import type { DiskProblem } from "../health/disk.ts";
import { limits } from "../limits.ts";
import type { TaskRecord } from "../record/record.ts";
import { rfc3339 } from "../rfc3339.ts";
import type { SkippedTicks } from "../schedule/schedule.ts";
import type { NotifyEvent } from "../spec/notify-rule.ts";
import { masked } from "../task-type/mask.ts";
import { finishedAt } from "../task/leaves-at.ts";
import { statedReason } from "../task/state.ts";
import type { TaskView } from "../task/task-view.ts";
import type { Notice } from "./notices.ts";

/** The body of a webhook. @see docs/notifications-reference.md#the-message */
export interface Message {
  readonly id: string;
  readonly event: NotifyEvent | "summary" | "test" | "disk";
  /** When the event happened. */
  readonly at: string;
  /** One line, without control characters. */
  readonly title: string;
  /** Its page in the web UI, if the sender has `web_url`. */
  readonly url?: string;
  /** Whose work it is. A summary has these only if all of its messages agree. */
  readonly owner?: string;
  readonly account?: string;
  readonly task?: string;
  readonly name?: string | null;
  readonly type?: string;
  readonly schedule?: string | null;
  readonly scheduledAt?: string | null;
  readonly state?: string;
  readonly exitCode?: number | null;
  readonly reason?: string | null;
  readonly node?: string | null;
  readonly attempt?: number;
  /** In seconds. */
  readonly duration?: number | null;
  /** The name of the program that the command runs, if that is a plain word. */
  readonly program?: string;
  /** For a failure or a recovery: the failures in a row, if they are counted. */
  readonly failures?: number;
  /** For a failed group: its first failures, and the number of further ones. */
  readonly failed?: readonly FailedMember[];
  readonly moreFailed?: number;
  /** For a failed group, that of the first in `failed` that has a node. */
  readonly log?: string;
  /** For `missed`, the number of ticks. For `summary`, the number of messages. */
  readonly count?: number;
  /** For `summary`: the number of messages of each event, and the first few of them. */
  readonly events?: Readonly<Record<string, number>>;
  readonly messages?: readonly Message[];
}

export interface FailedMember extends Pick<
  TaskView,
  "item" | "state" | "exitCode" | "reason" | "node"
> {
  /** Such as `align/7`. */
  readonly path: string;
  readonly task: string | null;
}

const verbs: Readonly<Record<NotifyEvent, string>> = {
  success: "succeeded",
  failure: "failed",
  recovery: "recovered",
  lost: "was lost",
  missed: "was missed",
  overdue: "is overdue",
  approval: "waits for approval",
  output: "wrote output",
};

/** How long the latest attempt ran, or has been running. Undefined if it has not started. */
export function attemptDurationMs(record: TaskRecord, now: number): number | undefined {
  const { n } = record.decided.value;
  const startedAt = record.started[n]?.at ?? record.decided.spec.progress?.startedAt;
  return startedAt && Math.max(0, (finishedAt(record) || (record.ended[n]?.at ?? now)) - startedAt);
}

interface TaskFacts {
  readonly failures?: number | undefined;
  readonly scheduleTitle?: string | undefined;
  readonly program?: string | undefined;
  /** Sentences that follow the reason, but not in the title. */
  readonly advice?: readonly string[];
}

export function taskMessage(
  id: string,
  notice: Notice,
  task: TaskView,
  durationMs: number | undefined,
  { failures = 0, scheduleTitle, program, advice }: TaskFacts = {},
): Message {
  const { name, type, schedule, scheduledAt, state, exitCode, node, attempt } = task;
  const given = workflowReason(task) ?? statedReason(task) ?? reasonOf(task);
  const reason = given && oneLine(given, limits.messageLineCharactersMax);
  const isExplained = reason && ["failure", "lost", "approval"].includes(notice.event);
  const subject = scheduleTitle ?? name ?? type;
  const inARow =
    notice.event === "failure" ? ` ${failures} times in a row` : ` after ${failures} failures`;
  const title = `${subject} ${verbs[notice.event]}${failures > 1 ? inARow : ""}${isExplained ? `: ${reason}` : ""}`;
  return {
    ...heading(id, notice.event, notice.since, title),
    task: task.id,
    name,
    type,
    schedule,
    scheduledAt,
    state,
    exitCode,
    reason: withAdvice(reason, advice),
    node,
    attempt,
    duration: durationMs === undefined ? null : durationMs / 1_000,
    ...(program !== undefined && { program: oneLine(program, limits.messageItemCharactersMax) }),
    ...(failures > 0 && { failures }),
  };
}

function withAdvice(reason: string | null, advice: readonly string[] = []): string | null {
  return reason === null || advice.length === 0 ? reason : `${reason}. ${advice.join(" ")}`;
}

/** Links to the message's task, or else its schedule, or else the overview. */
export function withLink(message: Message, webUrl = ""): Message {
  if (webUrl === "") return message;
  const { task, schedule } = message;
  return { ...message, url: `${webUrl}/ui/${task ? `tasks/${task}` : pageOf(schedule)}` };
}

function pageOf(schedule: Message["schedule"]): string {
  if (!schedule) return "";
  return schedule.includes(masked) ? "schedules" : `schedules/${encodeURIComponent(schedule)}`;
}

/**
 * A channel has other readers than the task's person, so they get only what everyone may see. A
 * reason can quote a command, a path or an item.
 */
export function publicMessage(message: Message, event: NotifyEvent): Message {
  const { id, at, schedule, scheduledAt, count } = message;
  const { task, name, type, state, node, attempt, duration, failures } = message;
  const ofTask = { task, name, type, state, node, attempt, duration, failures };
  const fields = Object.entries({ ...ofTask, schedule, scheduledAt, count });
  const title = oneLine(
    `${name ?? schedule ?? type} ${verbs[event]}`,
    limits.messageLineCharactersMax,
  );
  return {
    id,
    event,
    at,
    title,
    ...Object.fromEntries(fields.filter(([, value]) => value !== undefined)),
    ...(task !== undefined && { exitCode: null }),
    reason: null,
  };
}

/** Bare counts would read like those of samples. */
function workflowReason({ group, reason }: TaskView): string | undefined {
  if (group?.kind !== "workflow") return undefined;
  const why = withoutCounts(reason, group);
  if (why === reason) return undefined;
  const steps = `${group.total} ${group.total === 1 ? "step" : "steps"}: ${describeCounts(group)}`;
  return why === "" ? steps : `${why} (${steps})`;
}

export function failedMember({ path, item, state, reason, task }: Failure): FailedMember {
  const why = statedReason({ reason }) ?? (task && reasonOf(task)) ?? reason;
  return {
    path: oneLine(path.join("/"), limits.messageLineCharactersMax),
    item: item && oneLine(item, limits.messageItemCharactersMax),
    task: task?.id ?? null,
    state,
    exitCode: task?.exitCode ?? null,
    reason: why && oneLine(why, limits.messageLineCharactersMax),
    node: task?.node ?? null,
  };
}

function reasonOf({ exitCode, signal }: TaskView): string | null {
  if (signal !== null) return `killed by ${signal}`;
  return exitCode === null ? null : `exit code ${exitCode}`;
}

export function missedMessage(
  id: string,
  { since }: Notice,
  schedule: string,
  { from, count, isEstimate, reason }: SkippedTicks,
  subject = schedule,
): Message {
  const ticks = `${isEstimate ? "at least " : ""}${count} ${count === 1 ? "tick" : "ticks"}`;
  const title = `${subject} missed ${ticks}`;
  return {
    ...heading(id, "missed", since, title),
    schedule,
    scheduledAt: rfc3339(from),
    reason,
    count,
  };
}

/** An alarm about a schedule whose ticks do not start, or its recovery. */
export function alarmMessage(
  id: string,
  { event, since, alarm }: Notice,
  schedule: string,
  subject = schedule,
): Message {
  if (alarm === undefined)
    return { ...heading(id, event, since, `${subject} recovered`), schedule };
  const reason = oneLine(alarm.reason, limits.messageLineCharactersMax);
  return {
    ...heading(id, event, since, `${subject} is stuck: ${reason}`),
    schedule,
    scheduledAt: rfc3339(alarm.tick ?? since),
    reason: withAdvice(reason, alarm.advice),
    count: 1,
  };
}

export function diskMessage(id: string, now: number, node: string, problem: DiskProblem): Message {
  const { headline, detail, command } = problem;
  const reason = command === undefined ? detail : `${detail}: ${command}`;
  return { ...heading(id, "disk", now, headline), reason, node };
}

/** `first` has the messages of the first few of `events`. */
export function summaryMessage(
  id: string,
  now: number,
  events: readonly NotifyEvent[],
  first: readonly Message[],
): Message {
  const counts = [...Map.groupBy(events, (event) => event)].map(
    ([event, all]) => [event, all.length] as const,
  );
  const title = `${events.length} messages: ${counts.map(([event, n]) => `${n} ${event}`).join(", ")}`;
  return {
    ...heading(id, "summary", now, title),
    count: events.length,
    events: Object.fromEntries(counts),
    messages: first,
  };
}

/** It is as large as a failure with a full log, so that a receiver's limits show now. */
export function testMessage(id: string, now: number, channel: string, node: string): Message {
  const line = "This line only gives the test the size of a real message: <&> `@here` größe\n";
  const reason = "This channel works. The rest of this message only tests its size limit.";
  const message = { ...heading(id, "test", now, `Test of the channel ${channel}`), reason, node };
  return withLog(message, line.repeat(limits.messageLogCharactersMax / line.length));
}

function heading(id: string, event: Message["event"], at: number, title: string): Message {
  return { id, event, at: rfc3339(at), title: oneLine(title, limits.messageLineCharactersMax) };
}

/** Adds the end of the log, without terminal escapes and control characters. */
export function withLog(
  message: Message,
  log: string,
  max: number = limits.messageLogCharactersMax,
): Message {
  return { ...message, log: endOf(plainLog(log), max) };
}

/** A line that was redrawn with `\r`, such as a progress bar, keeps only its last state. */
export function plainLog(log: string): string {
  return log
    .replaceAll(/\p{Cc}\[[\d;?]*[A-Za-z]/gu, (match) => (match.startsWith("\u001B") ? "" : match))
    .split("\n")
    .map((line) => line.split("\r").findLast((state) => state.trim() !== "") ?? "")
    .join("\n")
    .replaceAll(/[^\P{Cc}\n\t]/gu, "\uFFFD");
}

export function endOf(log: string, max: number): string {
  return log.length <= max ? log : `[cut]\n${log.slice(log.length - max).toWellFormed()}`;
}

export function oneLine(text: string, charactersMax: number): string {
  const line = text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, " ").trim();
  return line.length <= charactersMax
    ? line
    : `${line.slice(0, charactersMax - 1).toWellFormed()}…`;
}
