// What an import takes over from the last one: its node, its zone and its placement.
// @see docs/schedules-reference.md#import-again

import { BlanketError } from "../../core/errors.ts";
import { importedJob, originLabel } from "../../core/schedule/imported.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import type { Existing, ImportOptions, TitledEntry } from "./crontab-schedules.ts";
import {
  defaultZoneOf,
  importedFor,
  isBootJob,
  notedSettings,
  type Settings,
} from "./import-settings.ts";
import { wasImportedAs } from "./merge-entry.ts";
import { type NamedEntry, nameEntries, onNode, sourceOf } from "./name-entries.ts";
import { fateOf, isFileIn, isOwnFile } from "./sources.ts";

export interface PlannedEntry extends NamedEntry {
  readonly settings: Settings;
}

/** The cluster, as the node that gets the jobs sees it. */
export interface Target {
  /** Undefined if no node responds, which only a dry run accepts. */
  readonly taskUser: string | undefined;
  readonly existing: readonly Existing[];
  /** The names that this import has given so far. */
  readonly taken: Set<string>;
}

/**
 * The node for which this crontab was imported before, or else the one that the CLI connects to.
 * @throws SCHEDULE_EXISTS if the jobs of another node may or may not be those of this crontab
 */
export function homeOf(
  entries: readonly TitledEntry[],
  { existing, taskUser }: Omit<Target, "taken">,
  options: ImportOptions,
): string {
  const { node, source, isPinAsked } = options;
  // Each user's lines of a system crontab are imported on that user's node.
  const jobs = existing.filter((one) => isImported(one) && (userOf(one) ?? taskUser) === taskUser);
  const own = jobs.filter((one) => sourceOf(one) === source);
  const kin = jobs.filter((one) => own.includes(one) || fateOf(sourceOf(one)) === "gone");
  const matching = nodesOf(kin).filter(
    (home) => earlierJobs(entries, kin, { ...options, home }).matched.length > 0,
  );
  const isFile = isOwnFile(source);
  if (matching.length === 0 && own.length === 0) {
    const [only = node, ...others] = nodesOf(neighbours(jobs, options));
    return others.length === 0 ? only : node;
  }
  // A name or a pipe says nothing about the machine, so only common lines suggest the same crontab.
  const [home, ...more] = matching.length === 0 && isFile ? nodesOf(own) : matching;
  if (home === undefined || [home, ...more].includes(node)) return node;
  if (more.length === 0 && (isPinAsked || (isFile && matching.length > 0))) return home;
  throw importedElsewhere([home, ...more], options);
}

function importedElsewhere(nodes: readonly string[], { node, source }: ImportOptions) {
  const subject = source === undefined ? "some of these lines are" : `the crontab ${source} is`;
  const move = nodes.length === 1 ? ` To move them to ${node}, pass --pin.` : "";
  const message = `${subject} already imported for ${nodes.join(" and ")}. To update those jobs, import it through ${nodes.join(" or ")}.${move} To give ${node} jobs of its own, pass --source with a new name.`;
  return new BlanketError("SCHEDULE_EXISTS", message, { nodes });
}

/** Names each entry. A setting that no flag asks for comes from the last import. */
export function planImport(
  entries: readonly TitledEntry[],
  { existing, taken }: Omit<Target, "taskUser">,
  options: ImportOptions,
): { readonly planned: readonly PlannedEntry[]; readonly stale: readonly string[] } {
  const { home = options.node } = options;
  const { matched, unmatched } = earlierJobs(entries, existing, options);
  // A job whose line is gone has missed the later imports, so it counts only if no other tells.
  const groups = [matched, unmatched, neighbours(onNode(existing, options), options)];
  const first = <T>(read: (jobs: readonly Existing[]) => T | undefined) =>
    groups.map(read).find((value) => value !== undefined);
  const shared = {
    timezone: first(sharedZone) ?? options.timezone,
    isAnywhere: first((jobs) => commonest(jobs.map(wasAnywhere))) ?? false,
    node: first(sharedNode) ?? home,
  };
  const forNew = withFlags(shared, options);
  const { named, stale } = nameEntries(entries, existing, { ...options, ...forNew, home }, taken);
  const planned = named.map((one) => {
    const before = matched.find(({ name }) => name === one.name);
    return { ...one, settings: before ? withFlags(settingsOf(before, shared), options) : forNew };
  });
  return { planned, stale };
}

function withFlags(earlier: Settings, options: ImportOptions): Settings {
  return {
    timezone: options.isZoneAsked ? options.timezone : earlier.timezone,
    isAnywhere: options.isAnywhere || (earlier.isAnywhere && !options.isPinAsked),
    node: options.isPinAsked ? options.node : earlier.node,
  };
}

function settingsOf(one: Existing, shared: Settings): Settings {
  const hadSharedZone = wasImportedAs(one, "zone", shared.timezone);
  return (
    notedSettings(one) ?? {
      timezone: (hadSharedZone ? undefined : defaultZoneOf(one)) ?? shared.timezone,
      isAnywhere: shared.isAnywhere,
      node: importedFor(one) ?? shared.node,
    }
  );
}

/** A zone that was set by an edit counts only if there is no other. */
function sharedZone(jobs: readonly Existing[]): string | undefined {
  const unedited = jobs.filter(
    (one) => notedSettings(one) ?? wasImportedAs(one, "zone", one.timezone),
  );
  return commonest(unedited.map(defaultZoneOf)) ?? commonest(jobs.map(defaultZoneOf));
}

function sharedNode(jobs: readonly Existing[]): string | undefined {
  const nodes = jobs.map((one) => notedSettings(one)?.node ?? pinnedNode(one.task.tags));
  return commonest(jobs.map(importedFor)) ?? commonest(nodes);
}

function wasAnywhere(one: Existing): boolean | undefined {
  const isUnpinned = isBootJob(one) ? undefined : pinnedNode(one.task.tags) === undefined;
  return notedSettings(one)?.isAnywhere ?? isUnpinned;
}

function commonest<T>(values: readonly (T | undefined)[]): T | undefined {
  const known = values.filter((value) => value !== undefined);
  const groups = [...Map.groupBy(known, (value) => value).values()];
  return groups.toSorted((a, b) => b.length - a.length)[0]?.[0];
}

/** The jobs of this crontab, with a line and without one. */
function earlierJobs(
  entries: readonly TitledEntry[],
  existing: readonly Existing[],
  options: ImportOptions,
) {
  const { named, stale } = nameEntries(entries, existing, options);
  const names = new Set(named.map(({ name }) => name));
  return {
    matched: existing.filter(({ name }) => names.has(name)),
    unmatched: existing.filter(({ name }) => stale.includes(name)),
  };
}

/** The jobs of the directory through which the file is imported. A new file follows them. */
function neighbours(jobs: readonly Existing[], { source, paths = [] }: ImportOptions) {
  const directories = paths.filter((path) => isFileIn([path], source));
  return jobs.filter((one) => isFileIn(directories, sourceOf(one)));
}

function nodesOf(jobs: readonly Existing[]): readonly string[] {
  return [...new Set(jobs.flatMap((one) => importedFor(one) ?? []))].toSorted();
}

function isImported({ task }: Existing): boolean {
  return task.labels?.[originLabel] !== undefined;
}

function userOf({ task }: Existing): string | undefined {
  return importedJob(task.environment["DEFAULT_COMMAND"])?.user;
}
