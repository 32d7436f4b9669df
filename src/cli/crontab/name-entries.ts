// Which schedule of an earlier import an entry is. @see docs/schedules.md#import-again

import { createHash } from "node:crypto";

import type { CrontabEntry } from "../../calendar/crontab.ts";
import { sameData } from "../../core/compare.ts";
import { originLabel } from "../../core/schedule/imported.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import {
  type Existing,
  type ImportOptions,
  isPinned,
  slug,
  sourceLabel,
  taskOf,
} from "./crontab-schedules.ts";
import { fateOf } from "./sources.ts";

export interface NamedEntry {
  readonly name: string;
  readonly entry: CrontabEntry;
  /** Set for a new job: another schedule that may be the same job. */
  readonly twin?: Existing | undefined;
}

export interface Naming {
  readonly named: readonly NamedEntry[];
  /** The schedules of this source that no entry has kept. */
  readonly stale: readonly string[];
}

/** An entry keeps a schedule of its source if the command is the same. */
export function nameEntries(
  entries: readonly CrontabEntry[],
  existing: readonly Existing[],
  options: ImportOptions,
  taken = new Set<string>(),
): Naming {
  const here = onNode(existing, options);
  const imported = here.filter((one) => one.source === null && one.task.labels?.[originLabel]);
  const jobs = entries.map((entry) => jobOf(entry, options));
  const own = ownSchedules(imported, jobs, options);
  // Nothing says where these came from, so only one that would run alike is the same job.
  const unsure = imported.filter((one) => !own.includes(one) && fateOf(sourceOf(one)) !== "known");
  const claimed = new Set<Existing>();
  function claim(among: readonly Existing[], fits: (one: Existing) => boolean): string | undefined {
    const found = among.find((one) => !claimed.has(one) && fits(one));
    if (found !== undefined) claimed.add(found);
    return found?.name;
  }
  const hasName = ({ task }: Existing) => task.labels?.[originLabel] === slug(options.origin);
  for (const { name } of existing) taken.add(name);
  const named = jobs
    .map((job) => ({ job, name: claim(own, job.hasTime) ?? claim(unsure, job.isAlike) }))
    .map(({ job, name }) => ({
      job,
      name:
        name ??
        claim(own, job.hasCommand) ??
        claim(unsure, (one) => hasName(one) && job.hasVariables(one)),
    }))
    .map(({ job: { entry, stem, hasCommand, isAlike }, name }): NamedEntry => {
      if (name !== undefined) return { entry, name };
      const isTwin = (one: Existing) =>
        unsure.includes(one) || one.source !== null ? hasCommand(one) : isAlike(one);
      // With the node in the name, machines can import one file at the same time.
      const fresh = isPinned(entry, options) ? `${stem}-${slug(options.node)}` : stem;
      const twin = here.find((one) => !claimed.has(one) && isTwin(one));
      return { entry, name: takeName(fresh, taken), twin };
    });
  return { named, stale: own.filter((one) => !claimed.has(one)).map(({ name }) => name) };
}

/** Those that are pinned to another node are that node's jobs. */
export function onNode(
  all: readonly Existing[],
  { node }: Pick<ImportOptions, "node">,
): readonly Existing[] {
  return all.filter(({ task }) => (pinnedNode(task.tags) ?? node) === node);
}

export function sourceOf({ task }: Existing): string | undefined {
  return task.labels?.[sourceLabel];
}

/** Includes those of a file that was renamed to this one, and those that 0.2.0 took from it. */
function ownSchedules(
  imported: readonly Existing[],
  jobs: readonly ReturnType<typeof jobOf>[],
  { source, origin }: ImportOptions,
): readonly Existing[] {
  if (source === undefined) return [];
  return [...Map.groupBy(imported, sourceOf)].flatMap(([other, all]) => {
    if (other === source) return all;
    if (other !== undefined) {
      // Two files may well share a line.
      const kept = jobs.filter(({ isAlike }) => all.some(isAlike)).length;
      const isSame = kept > all.length / 2 || (kept > 0 && kept === jobs.length);
      return isSame && fateOf(other) === "gone" ? all : [];
    }
    const sameName = all.filter(({ task }) => task.labels?.[originLabel] === slug(origin));
    return source === origin || jobs.some(({ hasCommand }) => sameName.some(hasCommand))
      ? sameName
      : [];
  });
}

function jobOf(entry: CrontabEntry, options: ImportOptions) {
  const stem = stemOf(entry);
  const hasCommand = ({ name }: Existing): boolean => name.startsWith(stem);
  const hasTime = (one: Existing): boolean =>
    hasCommand(one) && one.when.toLowerCase() === entry.schedule.toLowerCase();
  const hasVariables = (one: Existing): boolean =>
    hasCommand(one) &&
    sameData(variablesOf(one.task.environment), variablesOf(taskOf(entry, options).environment));
  const isAlike = (one: Existing): boolean => hasTime(one) && hasVariables(one);
  return { entry, stem, hasCommand, hasTime, hasVariables, isAlike };
}

/** 0.2.0 put a trap before a command with `&`. */
function variablesOf(environment: Readonly<Record<string, unknown>> = {}): object {
  const command = String(environment["DEFAULT_COMMAND"]).replace("trap wait EXIT; ", "");
  return { ...environment, DEFAULT_COMMAND: command };
}

/** Such as `cron-backup-3fa94c`. Changing how this is derived would duplicate imported jobs. */
function stemOf({ job, command, stdin, user }: CrontabEntry): string {
  const identity = job === undefined ? [user, command.trim(), stdin] : [job];
  const hash = createHash("sha256").update(JSON.stringify(identity)).digest("hex").slice(0, 6);
  const words = command.replace(/^cd\s+\S+\s*(?:&&|;)/, "").split(/[\s;&|<>]+/);
  const program = words.find((word) => /[a-z]/i.test(word) && !word.includes("="));
  return `cron-${slug(job ?? program?.split("/").at(-1) ?? "")}-${hash}`;
}

function takeName(wanted: string, taken: Set<string>): string {
  let name = wanted;
  for (let count = 2; taken.has(name); count += 1) name = `${wanted}-${count}`;
  taken.add(name);
  return name;
}
