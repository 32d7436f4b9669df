// A task copies some keys from its type at submission, and reads its command when it starts. These
// functions keep a new command from running in the place, or with the outputs, of an old one.
// @see docs/task-types-reference.md#how-types-are-loaded

import { sameData } from "../compare.ts";
import { chooseDriver } from "../driver/choice.ts";
import { userTags } from "../features.ts";
import type { FromType, TaskSpec } from "../spec/spec.ts";
import type { TaskType } from "../task-type/task-type.ts";
import type { TaskEdit } from "./edit.ts";

type CopiedKey = keyof FromType;

function copiedFrom(type: TaskType): FromType {
  const { cwd, tags, outputs } = type;
  const driver = chooseDriver(type, {});
  return {
    ...(cwd !== undefined && { cwd }),
    ...(driver !== undefined && { driver }),
    ...(tags.length > 0 && { tags }),
    ...(outputs?.length && { outputs }),
  };
}

/** The field of a new spec. The submitter's `cwd` stays theirs, even if it equals the type's. */
export function fromTypeField(type: TaskType, givenCwd?: string): Pick<TaskSpec, "fromType"> {
  const { cwd, ...others } = copiedFrom(type);
  const fromType = { ...others, ...(cwd !== undefined && givenCwd === undefined && { cwd }) };
  return Object.keys(fromType).length === 0 ? {} : { fromType };
}

/**
 * The keys in which this version of the type differs from what the task has copied. Values that a
 * user has set do not count, and neither do new tags that the worker has anyway.
 */
export function outdatedKeys(
  spec: TaskSpec,
  type: TaskType,
  workerTags: readonly string[] = [],
): readonly CopiedKey[] {
  const was = spec.fromType ?? {};
  const now = copiedFrom(type);
  const changed = (["cwd", "driver", "outputs"] as const).filter(
    (key) => sameData(spec[key], was[key]) && !sameData(now[key], was[key]),
  );
  const known = [...(was.tags ?? []), ...spec.tags, ...workerTags];
  return type.tags.every((tag) => known.includes(tag)) ? changed : [...changed, "tags"];
}

/** The spec and the edit with which a retry follows the current type. The user's `edit` wins. */
export function followingType(
  spec: TaskSpec,
  type: TaskType,
  edit: TaskEdit,
): readonly [TaskSpec, TaskEdit] {
  const keys = outdatedKeys(spec, type);
  if (keys.length === 0) return [spec, edit];
  const now = copiedFrom(type);
  const ownTags = spec.tags.filter((tag) => !spec.fromType?.tags?.includes(tag));
  const changes = {
    ...(keys.includes("cwd") && { cwd: now.cwd ?? null }),
    ...(keys.includes("driver") && { driver: now.driver ?? null }),
    ...(keys.includes("outputs") && { outputs: now.outputs ?? null }),
    ...(keys.includes("tags") && { tags: [...userTags(ownTags), ...type.tags] }),
  };
  const optional = keys.includes("outputs") && { optionalOutputs: type.optionalOutputs ?? [] };
  return [
    { ...spec, ...optional, fromType: now },
    { ...changes, ...edit },
  ];
}
