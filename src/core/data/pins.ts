// Keeps the versions of a workflow run equal among its steps, and across its retries.

import { type DataUse, mergeData, replacesAll } from "../spec/data-use.ts";
import type { TaskSpec } from "../spec/spec.ts";

/** The uses of a task, and those of all steps if it is a workflow run. */
export function allUsesOf({ data = [], workflow }: TaskSpec): readonly DataUse[] {
  return [...data, ...(workflow?.data ?? [])];
}

/** Adds those of `uses` that planning the run again could not derive from its files. */
export function withPins(pins: readonly DataUse[], uses: readonly DataUse[]): readonly DataUse[] {
  const isKnown = ({ name, path }: DataUse) =>
    pins.some((pin) => pin.name === name && pin.path === path);
  return [...pins, ...uses.filter((use) => use.chosenBy !== undefined && !isKnown(use))];
}

/** The use as the run has it. Unchanged if the run has made no choice for it. */
export function pinned(use: DataUse, pins: readonly DataUse[]): DataUse {
  const { name, version, path } = use;
  const replacement = pins.find((pin) => pin.chosenBy === "retry" && pin.path === path);
  if (replacement !== undefined) return replacement;
  if (version !== undefined) return use;
  const named = pins.filter((pin) => pin.chosenBy === "newest" && pin.name === name);
  const pin = named.find((each) => each.path === path) ?? named[0];
  return pin === undefined ? use : { ...pin, path };
}

interface RetriedData {
  /** The run's own option, which every step gets. Null if it has none. */
  readonly data: readonly DataUse[] | null;
  readonly pins: readonly DataUse[];
}

/**
 * Applies the resolved `changes` of a retry. If only some steps have a path, a change replaces it
 * in those steps. The other steps would otherwise get the data too, and all of them would repeat.
 */
export function retriedData({ workflow }: TaskSpec, changes?: readonly DataUse[]): RetriedData {
  const given = workflow?.given?.data;
  const used = workflow?.data ?? [];
  if (changes && replacesAll(changes)) return { data: changes, pins: [] };
  const isOfSteps = (use: DataUse) => hasPath(used, use) && !hasPath(given ?? [], use);
  const own = changes?.filter((use) => !isOfSteps(use)) ?? [];
  const replacements = changes?.filter(isOfSteps) ?? [];
  const kept = used.filter((use) => !hasPath(changes ?? [], use));
  return {
    data: (own.length > 0 ? mergeData(given, own).data : given) ?? null,
    pins: withPins(replacements.map(asReplacement), kept),
  };
}

function asReplacement(use: DataUse): DataUse {
  return { ...use, chosenBy: "retry" };
}

function hasPath(uses: readonly DataUse[], { path }: DataUse): boolean {
  return uses.some((use) => use.path === path);
}
