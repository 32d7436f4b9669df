// Task types that the cluster stores. @see docs/task-types.md#cluster-types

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
  readonly schedules: readonly (DefinitionView & { readonly name: string })[];
  /** The limits that were set in place of those in the types. Absent if there are none. */
  readonly pools?: readonly { readonly name: string; readonly limit: number }[];
  /** Each is absent if there are none. */
  readonly pausedTypes?: readonly string[];
  readonly pausedSchedules?: readonly string[];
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
