import type { CrontabEntry } from "../../calendar/crontab.ts";
import type { NewSchedule, ScheduleEdit, ScheduleTask } from "../../client/schedules.ts";
import { defaultEvents } from "../../core/notify/rule.ts";
import { originLabel, parseHours } from "../../core/schedule/imported.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import { atBoot } from "../../core/schedule/schedule.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { quoteWord } from "../../core/task-type/template.ts";

/** The label that tells the sources apart. Jobs from a pipe, and from 0.2.0, lack it. */
export const sourceLabel = "crontab-source";

export interface ImportOptions {
  /** The name of the importing node. */
  readonly node: string;
  /** The file's base name, `stdin`, or the value of `--source`. */
  readonly origin: string;
  /** `HOST:PATH`, or the value of `--source`. Undefined for a pipe. */
  readonly source?: string | undefined;
  /** For entries without `CRON_TZ`. */
  readonly timezone: string;
  readonly isAnywhere: boolean;
  /** Runs an entry even if the node's user is not the entry's. */
  readonly ignoresUser: boolean;
  readonly channels?: readonly string[] | undefined;
}

export type Existing = Pick<ScheduleView, "name" | "when" | "task" | "source">;

export function slug(text: string): string {
  const plain = text.replaceAll(/[^\w.]+/g, "-").slice(0, 40);
  return plain.replaceAll(/^[-.]+|[-.]+$/g, "") || "job";
}

function isBoot({ schedule }: CrontabEntry): boolean {
  return schedule.toLowerCase() === atBoot;
}

export function isPinned(entry: CrontabEntry, { isAnywhere }: ImportOptions): boolean {
  return !isAnywhere || isBoot(entry);
}

/** The schedule that behaves as the entry does under cron or anacron. */
export function scheduleOf(entry: CrontabEntry, options: ImportOptions): NewSchedule {
  const common = {
    when: entry.schedule,
    timezone: entry.zone ?? options.timezone,
    task: taskOf(entry, options),
  };
  if (entry.job !== undefined) {
    const jitter = `${/^\s*(\d+)/.exec(entry.environment["RANDOM_DELAY"] ?? "")?.[1] ?? 0}m`;
    return {
      ...common,
      overlap: "skip",
      catchUp: "latest",
      catchUpWindow: windowOf(entry),
      jitter,
    };
  }
  // With `nodes`, a tick fails while the node is down, instead of waiting for it to return.
  const nodes = options.isAnywhere || isBoot(entry) ? {} : { nodes: 1 };
  return { ...common, overlap: "allow", catchUp: "none", ...nodes };
}

/** In seconds. A daily job that has missed its hours is left to the next day's tick. */
function windowOf({ schedule, environment }: CrontabEntry): number {
  const [, minute, hour] = /^(\d+) (\d+) \* \* \*$/.exec(schedule) ?? [];
  const { from = 0, to = 24 } = parseHours(environment["START_HOURS_RANGE"]) ?? {};
  return hour === undefined || to - from === 24
    ? 0
    : ((to - Number(hour)) * 60 - Number(minute)) * 60;
}

/** Changes what a crontab can express, and keeps the rest, such as channels and the timeout. */
export function editOf(
  { when, timezone, task, nodes, jitter, catchUpWindow }: NewSchedule,
  before: Existing,
): ScheduleEdit {
  const { type, environment, tags, labels, notify, onLost } = task;
  const removed = Object.keys(before.task.environment).map((name) => [name, null] as const);
  const ownTags = before.task.tags.filter((tag) => pinnedNode([tag]) === undefined);
  return {
    when,
    timezone,
    nodes: nodes ?? null,
    ...(jitter !== undefined && { jitter, catchUpWindow }),
    task: {
      type,
      labels,
      ...(notify && { notify }),
      ...(before.task.onLost === "skip" && { onLost }),
      tags: [...ownTags, ...(tags ?? [])],
      environment: { ...Object.fromEntries(removed), ...environment },
    },
  } as ScheduleEdit;
}

/** Variables that would change how the node starts bash, so only the job's own shell gets them. */
const shellVariables = /^(?:PATH|DEFAULT_COMMAND|BASH_ENV|BASHOPTS|SHELLOPTS)$/;

export function taskOf(entry: CrontabEntry, options: ImportOptions): ScheduleTask {
  const variables = { SHELL: "/bin/sh", ...entry.environment };
  const all = Object.entries(variables);
  const late = all.filter(([name]) => shellVariables.test(name));
  const { user, stdin, command } = entry;
  const words = [
    "exec",
    ...(late.length === 0
      ? []
      : ["/usr/bin/env", ...late.map((pair) => quoteWord(pair.join("=")))]),
    '"$SHELL" -c',
    quoteWord(/^[-+]/.test(command) ? ` ${command}` : command),
    // A here-string adds the final newline.
    ...(stdin === null ? [] : [`<<<${quoteWord(stdin.slice(0, -1))}`]),
  ];
  const { origin, source, channels } = options;
  const guard = user === null || options.ignoresUser ? "" : `${userGuard(user)}; `;
  return {
    type: "bash_task",
    environment: {
      ...Object.fromEntries(all.filter(([name]) => !shellVariables.test(name))),
      DEFAULT_COMMAND: `${guard}cd && ${words.join(" ")}`,
    },
    tags: isPinned(entry, options) ? [`node:${options.node}`] : [],
    labels: { [originLabel]: slug(origin), ...(source && { [sourceLabel]: source }) },
    timeout: 0,
    // anacron repeats a job that was interrupted, and cron does not.
    onLost: entry.job === undefined ? "skip" : "rerun",
    ...(channels && {
      notify: { to: [...channels], on: [...defaultEvents, ...(isMailed(entry) ? ["output"] : [])] },
    }),
  };
}

function isMailed({ environment: { MAILTO, NO_MAIL_OUTPUT = "" } }: CrontabEntry): boolean {
  return MAILTO !== "" && NO_MAIL_OUTPUT === "";
}

/** Another node, or this one after a change of its configuration, may have another user. */
function userGuard(user: string): string {
  const message = quoteWord(`this job must run as the user ${user}`);
  return `[ "$(id -un)" = ${quoteWord(user)} ] || { echo ${message} >&2; exit 126; }`;
}
