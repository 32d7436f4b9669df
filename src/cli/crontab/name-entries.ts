// Which schedule of an earlier import an entry is. @see docs/schedules-reference.md#import-again

import { createHash } from "node:crypto";

import type { CrontabEntry } from "../../calendar/crontab.ts";
import { sameData } from "../../core/compare.ts";
import { nameWithoutArguments, slug } from "../../core/schedule/imported-name.ts";
import { importedJob, noteLabels, originLabel, sourceLabel } from "../../core/schedule/imported.ts";
import { callsIn } from "../../core/task-type/command-words.ts";
import {
  type Existing,
  type ImportOptions,
  isPinned,
  programOf,
  scheduleOf,
  type TitledEntry,
} from "./crontab-schedules.ts";
import { matchEdited } from "./edited-lines.ts";
import { importedFor } from "./import-settings.ts";
import { hasImportedVariables, wasImportedAs } from "./merge-entry.ts";
import { fateOf } from "./sources.ts";

export interface NamedEntry {
  readonly name: string;
  readonly entry: TitledEntry;
  /** A schedule that may be the same job, and that the import must not change. */
  readonly twin?: Existing | undefined;
  /** Set for a new job: the adopted jobs of this source that no line matches. */
  readonly strays?: readonly string[];
}

export interface Naming {
  readonly named: readonly NamedEntry[];
  /** The schedules of this source that no entry has kept. */
  readonly stale: readonly string[];
}

/** From the minute to the weekday. */
const timeFields = 5;

/** An entry keeps a schedule of its source if the command is the same, or was clearly edited. */
export function nameEntries(
  entries: readonly TitledEntry[],
  existing: readonly Existing[],
  options: ImportOptions,
  taken = new Set<string>(),
): Naming {
  const here = onNode(existing, options);
  const imported = here.filter((one) => one.source === null && one.task.labels?.[originLabel]);
  const jobs = entries.map((entry) => jobOf(entry, options));
  const adopted = here.filter(
    (one) =>
      one.source !== null && options.source !== undefined && sourceOf(one) === options.source,
  );
  const own = [...ownSchedules(imported, jobs, options), ...adopted];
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
  const found = jobs.map((job) => ({
    job,
    name: claim(own, job.hasTime) ?? claim(unsure, job.isAlike),
  }));
  // If several lines have one command, those whose time has changed least choose first.
  for (let equalFields = timeFields - 1; equalFields >= 0; equalFields -= 1) {
    for (const each of found)
      each.name ??= claim(own, (one) => each.job.hasTimeFields(one, equalFields));
  }
  for (const each of found)
    each.name ??= claim(unsure, (one) => hasName(one) && each.job.hasVariables(one));
  const edited = matchEdited(
    found.flatMap(({ job, name }) => (name === undefined ? job.entry : [])),
    own.filter((one) => !claimed.has(one)),
  );
  for (const one of edited.values()) claimed.add(one);
  const left = own.filter((one) => !claimed.has(one));
  const strays = left.filter(({ source }) => source !== null).map(({ name }) => name);
  const locked = options.writesFiles ? [] : adopted;
  const named = found.map(({ job, name = edited.get(job.entry)?.name }): NamedEntry => {
    const { entry, stem, hasCommand, isAlike } = job;
    if (name !== undefined) return { entry, name, twin: locked.find((one) => one.name === name) };
    const isTwin = (one: Existing) =>
      unsure.includes(one) || one.source !== null ? hasCommand(one) : isAlike(one);
    const plain = entry.job ? stem : nameWithoutArguments(stem, callsIn(entry.command), sha256);
    // With the node in the name, machines can import one file at the same time.
    const fresh = isPinned(entry, options) ? `${plain}-${slug(options.node)}` : plain;
    const twin = here.find((one) => !claimed.has(one) && isTwin(one));
    return { entry, name: takeName(fresh, taken), twin, strays };
  });
  return { named, stale: left.filter(({ source }) => source === null).map(({ name }) => name) };
}

/** Those that were imported for another node are that node's jobs. */
export function onNode(
  all: readonly Existing[],
  { node, home = node }: Pick<ImportOptions, "node" | "home">,
): readonly Existing[] {
  return all.filter((one) => (importedFor(one) ?? home) === home);
}

export function sourceOf({ task }: Existing): string | undefined {
  return task.labels?.[sourceLabel];
}

/** Includes those of a file that was renamed to this one, and those that have only its name. */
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
  const line = scheduleOf(entry, { ...options, events: undefined });
  const time = entry.schedule.toLowerCase();
  const hasCommand = (one: Existing): boolean => hasStem(one, stem);
  const hasTime = (one: Existing): boolean =>
    hasCommand(one) && (wasImportedAs(one, "time", time) || one.when.toLowerCase() === time);
  const hasTimeFields = (one: Existing, count: number): boolean =>
    hasCommand(one) && countEqualFields(one.when.toLowerCase(), time) >= count;
  const hasVariables = (one: Existing): boolean =>
    hasCommand(one) &&
    (hasImportedVariables(one, line) ||
      sameData(variablesOf(one.task.environment), variablesOf(line.task.environment)));
  const isAlike = (one: Existing): boolean => hasTime(one) && hasVariables(one);
  return { entry, stem, hasCommand, hasTime, hasTimeFields, hasVariables, isAlike };
}

function countEqualFields(one: string, other: string): number {
  const fields = other.split(/\s+/);
  return one.split(/\s+/).filter((field, place) => field === fields[place]).length;
}

function variablesOf(environment: Readonly<Record<string, string>> = {}): object {
  const text = environment["DEFAULT_COMMAND"];
  return { ...environment, DEFAULT_COMMAND: importedJob(text) ?? text };
}

export function hasStem({ name, task, stemInFile }: Existing, stem: string): boolean {
  return stem === stemInFile || (task.labels?.[noteLabels.line] ?? name).startsWith(stem);
}

/** Such as `cron-backup-3fa94c`. Changing how this is derived would duplicate imported jobs. */
export function stemOf({
  job,
  command,
  stdin,
  user,
}: Pick<CrontabEntry, "job" | "command" | "stdin" | "user">): string {
  const identity = job === undefined ? [user, command.trim(), stdin] : [job];
  const hash = sha256(JSON.stringify(identity)).slice(0, 6);
  return `cron-${slug(job ?? programOf(command))}-${hash}`;
}

function sha256(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest("hex");
}

function takeName(wanted: string, taken: Set<string>): string {
  let name = wanted;
  for (let count = 2; taken.has(name); count += 1) name = `${wanted}-${count}`;
  taken.add(name);
  return name;
}
