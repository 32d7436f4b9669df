// Task types that the cluster stores. @see docs/task-types.md#cluster-types

import type { Person } from "../access/owner.ts";
import { sameData } from "../compare.ts";
import { BlanketError } from "../errors.ts";
import type { Revisions } from "../register/revision.ts";
import { shownLabels } from "../schedule/imported.ts";
import type { DefinitionView } from "../schedule/view.ts";
import type { FileAuthor, FileReference } from "../spec/file-reference.ts";
import type { ScheduleDefinition } from "../spec/schedule-definition.ts";
import type { TaskType } from "../task-type/task-type.ts";

export type ApplyResult = "created" | "changed" | "unchanged";

export interface ScheduleChange {
  readonly name: string;
  readonly result: ApplyResult | "removed";
  /** Set if it is changed. As for a type. */
  readonly diff?: readonly string[];
  /** The type has taken it over. */
  readonly adopted?: boolean;
}

/** The outcome of storing a type, or of a dry run. */
export interface AppliedType {
  readonly name: string;
  readonly result: ApplyResult;
  readonly versionHash: string;
  /** Lines that start with `-`, `+` or `~`. Values that look secret are masked. */
  readonly diff: readonly string[];
  readonly schedules: readonly ScheduleChange[];
  readonly warnings: readonly string[];
  /** Likely mistakes in the file. Some may go away once other files are applied too. */
  readonly fileWarnings?: readonly string[];
}

export interface RemovedType {
  readonly name: string;
  readonly result: "removed";
  /** The schedules of its `[[schedule]]` tables. */
  readonly schedules: readonly ScheduleChange[];
  /** Names the waiting tasks and the other schedules that still use the type. */
  readonly warnings: readonly string[];
}

/** The cluster types and schedules, unmasked and in the form that their PUT routes take. */
export interface Definitions {
  readonly types: readonly {
    readonly name: string;
    readonly toml: string;
    readonly uploads: readonly Omit<FileReference, "sizeBytes">[];
  }[];
  /** By name. They are not in `types`, whose items are request bodies. An export may lack it. */
  readonly typeRevisions?: Readonly<Record<string, number>>;
  /** By name, for the types that were applied with a source. Absent if there are none. */
  readonly typeSources?: Readonly<Record<string, string>>;
  readonly schedules: readonly (DefinitionView &
    Person & { readonly name: string; readonly fileAuthor?: FileAuthor })[];
  /** The limits that were set in place of those in the types. Absent if there are none. */
  readonly pools?: readonly { readonly name: string; readonly limit: number }[];
  /** Each is absent if there are none. */
  readonly pausedTypes?: readonly string[];
  readonly pausedSchedules?: readonly string[];
}

/** A schedule as a type file. Nothing in it is masked. */
export interface ScheduleFile {
  /** The name to save it under. */
  readonly file: string;
  readonly toml: string;
  /** The file includes them from the folder that `uploadsFolderOf` names. */
  readonly uploads: Definitions["types"][number]["uploads"];
  /** The settings that a file cannot express, in words. */
  readonly omitted: readonly string[];
  readonly warnings: readonly string[];
}

export function uploadsFolderOf(file: string): string {
  return file.replace(/\.toml$/, ".files");
}

/** The state of a cluster type that a change expects. */
export interface TypeCondition {
  readonly revisions?: Revisions;
  readonly mustBeNew?: boolean | undefined;
}

/** `revision` is undefined if the type does not exist. @throws TASK_CHANGED */
export function assertTypeRevision(
  name: string,
  revision: number | undefined,
  { revisions, mustBeNew }: TypeCondition,
): void {
  const isAccepted = revisions?.some((each) => each === revision) ?? true;
  if (isAccepted && !(mustBeNew && revision !== undefined)) return;
  const change = revision === undefined ? "removed" : mustBeNew ? "created" : "changed";
  throw new BlanketError(
    "TASK_CHANGED",
    `the type ${name} was ${change} in the meantime, so this request was not applied; review that change and send it again.`,
    { type: name, revision: revision ?? null },
  );
}

/** The `source` of the schedules in a type's `[[schedule]]` tables. */
export function scheduleSourceOf(type: string): string {
  return `type:${type}`;
}

export function isFromType(source: string | null | undefined): boolean {
  return source?.startsWith(scheduleSourceOf("")) === true;
}

/**
 * The settings of a schedule that differ once `type` has adopted it, in words. A setting may move
 * into the type, as the command always does.
 */
export function changedByAdoption(
  before: ScheduleDefinition,
  after: ScheduleDefinition,
  type: TaskType,
): readonly string[] {
  const next = new Map(Object.entries({ ...type, ...settingsOf(after) }));
  const changed = Object.entries(settingsOf(before))
    .filter(([field, value]) => !sameData(value, next.get(field)))
    .map(([field]) => field.replace(/Ms$/, "").replaceAll(/[A-Z]/g, "_$&").toLowerCase());
  const hasNewIncludes = before.task.type !== type.name && type.filesToInclude.length > 0;
  return before.task.files.length === 0 || hasNewIncludes ? changed : [...changed, "uploads"];
}

function settingsOf({ source: _source, task, ...timing }: ScheduleDefinition): object {
  const { type: _type, files: _files, name, ...options } = task;
  const { DEFAULT_COMMAND: _command, ...environment } = task.environment;
  const labels = task.labels && { labels: shownLabels(task.labels) };
  return { ...timing, ...options, taskName: name, environment, ...labels };
}

/**
 * The schedules that these types take from another one of them, or from a type that is to go.
 * `sources` has the source of each existing schedule.
 */
export function movingSchedules(
  types: readonly Pick<TaskType, "name" | "schedules">[],
  sources: ReadonlyMap<string, string | null>,
  isGoing: (source: string) => boolean,
): readonly string[] {
  const applied = new Set(types.map(({ name }) => scheduleSourceOf(name)));
  return types
    .flatMap(({ schedules = [] }) => schedules)
    .filter(({ name, definition }) => {
      const source = sources.get(name);
      return source && source !== definition.source && (applied.has(source) || isGoing(source));
    })
    .map(({ name }) => name);
}

const watchedPrefix = "watched.";
/** With the prefix, the limit of a source's name. */
const watchedCharsMax = 120;

/** The `source` of the types from a watched directory. An import needs a valid name. */
export function watchedSourceOf(directory: string): string {
  const names = directory.match(/[\w.-]+/g) ?? [];
  return watchedPrefix + names.join("-").slice(-watchedCharsMax);
}

export function isWatched(source: string): boolean {
  return source.startsWith(watchedPrefix);
}

/** The types that `--prune` removes. */
export function prunedTypes(
  { types, typeSources = {} }: Definitions,
  listed: readonly string[],
  source: string,
): readonly string[] {
  const others = types.map(({ name }) => name).filter((name) => !listed.includes(name));
  return others.filter((name) => typeSources[name] === source);
}

export function unappliedSchedules(file: string): string {
  return `the [[schedule]] tables in ${file} take effect only through \`blanket apply\` or \`blanket node --apply\`.`;
}
