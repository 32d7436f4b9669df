// Gives a task that has one command a new version of its submitted file.

import { sameData } from "../compare.ts";
import { BlanketError } from "../errors.ts";
import { mergeResources } from "../resources/resources.ts";
import { type DataUse, isUseOf, namesData } from "../spec/data-use.ts";
import type { TaskSpec } from "../spec/spec.ts";
import {
  pickUserFields,
  type UserFieldName,
  changeUserFields,
  mergeLabels,
} from "../spec/user-fields.ts";

/**
 * A spec does not say which options came from its file. Those that equal the old file's follow the
 * new one, and the others stay. `was` and `now` are the specs that the files give without options.
 */
export function withNewDefaults(spec: TaskSpec, was: TaskSpec, now: TaskSpec): TaskSpec {
  const names = Object.keys(pickUserFields({ ...was, ...now })) as UserFieldName[];
  const followed = names.filter((name) => name !== "data" && sameData(spec[name], was[name]));
  const cleared = Object.fromEntries(followed.map((name) => [name, null]));
  const {
    cleanup: _cleanup,
    retention: _retention,
    optionalOutputs: _optional,
    ...own
  } = changeUserFields(spec, { ...cleared, labels: null, data: null });
  const { resources: _resources, ...rest } = own;
  const { retry, cleanup, retention, optionalOutputs } = now;
  return {
    ...rest,
    ...pickUserFields(now, followed),
    ...mergeLabels(now.labels, differing(spec.labels, was.labels)),
    ...mergeResources(now.resources, differing(spec.resources, was.resources)),
    ...withNewData(spec, was, now),
    tags: [...new Set([...spec.tags.filter((tag) => !was.tags.includes(tag)), ...now.tags])],
    retry,
    ...(cleanup && { cleanup }),
    ...(retention && { retention }),
    ...(optionalOutputs && { optionalOutputs }),
  };
}

/** A use that both files have keeps its version. Those that the new file adds have none yet. */
function withNewData(spec: TaskSpec, was: TaskSpec, now: TaskSpec): Pick<TaskSpec, "data"> {
  const dropped = usesOnlyIn(was, now);
  const kept = spec.data?.filter((use) => !dropped.some((named) => isUseOf(use, named))) ?? [];
  const added = usesOnlyIn(now, was).filter(({ path }) => kept.every((use) => use.path !== path));
  const data = [...kept, ...added.filter(namesData)];
  return data.length === 0 ? {} : { data };
}

function usesOnlyIn({ data = [] }: TaskSpec, other: TaskSpec): readonly DataUse[] {
  return data.filter((use) => !other.data?.some((each) => sameData(use, each)));
}

function differing<Value>(
  table: Readonly<Record<string, Value>> = {},
  base: Readonly<Record<string, Value>> = {},
): Record<string, Value> {
  return Object.fromEntries(Object.entries(table).filter(([key, value]) => value !== base[key]));
}

export function changesKind(type: string): BlanketError {
  const message = `the new ${type} changes between a command and steps, so it cannot replace the old one; submit it as a new task.`;
  return new BlanketError("FIELD_INVALID", message, { field: "uploads" });
}
