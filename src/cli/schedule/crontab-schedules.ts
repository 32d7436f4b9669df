import { createHash } from "node:crypto";

import type { CrontabEntry } from "../../calendar/crontab.ts";
import type { NewSchedule, ScheduleEdit, ScheduleTask } from "../../client/schedules.ts";
import { sameData } from "../../core/compare.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import { atBoot, originLabel } from "../../core/schedule/schedule.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { posixShellOf } from "../../core/task-type/executor.ts";
import { quoteWord } from "../../core/task-type/template.ts";

export interface ImportOptions {
  /** The name of the importing node. */
  readonly node: string;
  /** The file's base name, or `stdin`. */
  readonly origin: string;
  /** For entries without `CRON_TZ`. */
  readonly timezone: string;
  readonly isAnywhere: boolean;
  /** Runs an entry even if the node's user is not the entry's. */
  readonly ignoresUser: boolean;
}

export interface NamedEntry {
  readonly name: string;
  readonly entry: CrontabEntry;
}

type Existing = Pick<ScheduleView, "name" | "when" | "task">;

/**
 * Names each entry. An entry keeps the schedule of an earlier import if its command is the same,
 * even if its time has changed. `stale` are this file's schedules that no entry has kept.
 */
export function nameEntries(
  entries: readonly CrontabEntry[],
  existing: readonly Existing[],
  options: ImportOptions,
): { readonly named: readonly NamedEntry[]; readonly stale: readonly string[] } {
  const isFromFile = ({ task }: Existing): boolean =>
    task.labels?.[originLabel] === slug(options.origin);
  const unclaimed = new Set(
    existing.filter(({ task }) => (pinnedNode(task.tags) ?? options.node) === options.node),
  );
  const claim = (stem: string, fits: (schedule: Existing) => boolean): string | undefined => {
    const found = [...unclaimed].find((one) => one.name.startsWith(stem) && fits(one));
    if (found !== undefined) unclaimed.delete(found);
    return found?.name;
  };
  const taken = new Set(existing.map(({ name }) => name));
  const named = entries
    .map((entry) => {
      const stem = stemOf(entry);
      // Another file's entry is the same job only if it would run alike, as after a rename.
      const { environment } = taskOf(entry, options);
      const isSame = (one: Existing): boolean =>
        one.when.toLowerCase() === entry.schedule.toLowerCase() &&
        (isFromFile(one) || sameData(one.task.environment, environment));
      return { entry, stem, name: claim(stem, isSame) };
    })
    .map(({ entry, stem, name }) => {
      // With the node in the name, machines can import one file at the same time.
      const fresh = isPinned(entry, options) ? `${stem}-${slug(options.node)}` : stem;
      return { entry, name: name ?? claim(stem, isFromFile) ?? takeName(fresh, taken) };
    });
  return { named, stale: [...unclaimed].filter(isFromFile).map(({ name }) => name) };
}

/** Such as `cron-backup-3fa94c`. Changing how this is derived would duplicate imported jobs. */
function stemOf({ job, command, stdin, user }: CrontabEntry): string {
  const identity = job === undefined ? [user, command.trim(), stdin] : [job];
  const hash = createHash("sha256").update(JSON.stringify(identity)).digest("hex").slice(0, 6);
  const words = command.replace(/^cd\s+\S+\s*(?:&&|;)/, "").split(/[\s;&|<>]+/);
  const program = words.find((word) => /[a-z]/i.test(word) && !word.includes("="));
  return `cron-${slug(job ?? program?.split("/").at(-1) ?? "")}-${hash}`;
}

function slug(text: string): string {
  const plain = text.replaceAll(/[^\w.]+/g, "-").slice(0, 40);
  return plain.replaceAll(/^[-.]+|[-.]+$/g, "") || "job";
}

function takeName(wanted: string, taken: Set<string>): string {
  let name = wanted;
  for (let count = 2; taken.has(name); count += 1) name = `${wanted}-${count}`;
  taken.add(name);
  return name;
}

function isBoot({ schedule }: CrontabEntry): boolean {
  return schedule.toLowerCase() === atBoot;
}

function isPinned(entry: CrontabEntry, { isAnywhere }: ImportOptions): boolean {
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
    return { ...common, overlap: "skip", catchUp: "latest", catchUpWindow: 0, jitter };
  }
  // With `nodes`, a tick fails while the node is down, instead of waiting for it to return.
  const nodes = options.isAnywhere || isBoot(entry) ? {} : { nodes: 1 };
  return { ...common, overlap: "allow", catchUp: "none", ...nodes };
}

/** Changes what a crontab can express, and keeps the rest, such as channels and the timeout. */
export function editOf(
  { when, timezone, task, nodes, jitter }: NewSchedule,
  before: Existing,
): ScheduleEdit {
  const { type, environment, tags, labels } = task;
  const removed = Object.keys(before.task.environment).map((name) => [name, null] as const);
  const ownTags = before.task.tags.filter((tag) => pinnedNode([tag]) === undefined);
  return {
    when,
    timezone,
    nodes: nodes ?? null,
    ...(jitter !== undefined && { jitter }),
    task: {
      type,
      labels,
      tags: [...ownTags, ...(tags ?? [])],
      environment: { ...Object.fromEntries(removed), ...environment },
    },
  } as ScheduleEdit;
}

/** Variables that would change how the node starts bash, so only the job's own shell gets them. */
const shellVariables = /^(?:PATH|DEFAULT_COMMAND|BASH_ENV|BASHOPTS|SHELLOPTS)$/;

function taskOf(entry: CrontabEntry, options: ImportOptions): ScheduleTask {
  const variables = { SHELL: "/bin/sh", ...entry.environment };
  const all = Object.entries(variables);
  const late = all.filter(([name]) => shellVariables.test(name));
  const { user, stdin } = entry;
  const words = [
    "exec",
    ...(late.length === 0
      ? []
      : ["/usr/bin/env", ...late.map((pair) => quoteWord(pair.join("=")))]),
    '"$SHELL" -c',
    quoteWord(scriptOf(entry.command, variables.SHELL)),
    // A here-string adds the final newline.
    ...(stdin === null ? [] : [`<<<${quoteWord(stdin.slice(0, -1))}`]),
  ];
  const guard = user === null || options.ignoresUser ? "" : `${userGuard(user)}; `;
  return {
    type: "bash_task",
    environment: {
      ...Object.fromEntries(all.filter(([name]) => !shellVariables.test(name))),
      DEFAULT_COMMAND: `${guard}cd && ${words.join(" ")}`,
    },
    tags: isPinned(entry, options) ? [`node:${options.node}`] : [],
    labels: { [originLabel]: slug(options.origin) },
    timeout: 0,
    onLost: "skip",
  };
}

/** Another node, or this one after a change of its configuration, may have another user. */
function userGuard(user: string): string {
  const message = quoteWord(`this job must run as the user ${user}`);
  return `[ "$(id -un)" = ${quoteWord(user)} ] || { echo ${message} >&2; exit 126; }`;
}

/**
 * A node kills what a command leaves in the background, and cron does not. `&>` counts too, because
 * dash reads it as `&` and `>`.
 */
function scriptOf(command: string, shell: string): string {
  const hasBackground = /(?<![&<>|])&(?!&)/.test(command) && posixShellOf(shell) !== undefined;
  const script = hasBackground ? `trap wait EXIT; ${command}` : command;
  return /^[-+]/.test(script) ? ` ${script}` : script;
}
