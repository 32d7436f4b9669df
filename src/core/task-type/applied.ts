// Task types that the cluster stores. @see docs/task-types.md#cluster-types

import type { Person } from "../access/owner.ts";
import { BlanketError } from "../errors.ts";
import type { Revisions } from "../register/revision.ts";
import type { DefinitionView } from "../schedule/view.ts";
import type { FileReference } from "../task/file-reference.ts";
import type { TaskType } from "./task-type.ts";

export type ApplyResult = "created" | "changed" | "unchanged";

export interface ScheduleChange {
  readonly name: string;
  readonly result: ApplyResult | "removed";
  /** Set if it is changed. As for a type. */
  readonly diff?: readonly string[];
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
  /** By name. They are not in `types`, whose items are request bodies. Absent before 0.3.0. */
  readonly typeRevisions?: Readonly<Record<string, number>>;
  readonly schedules: readonly (DefinitionView & Person & { readonly name: string })[];
  /** The limits that were set in place of those in the types. Absent if there are none. */
  readonly pools?: readonly { readonly name: string; readonly limit: number }[];
  /** Each is absent if there are none. */
  readonly pausedTypes?: readonly string[];
  readonly pausedSchedules?: readonly string[];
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

export function unappliedSchedules(file: string): string {
  return `the [[schedule]] tables in ${file} take effect only through \`blanket apply\` or \`blanket node --apply\`.`;
}
