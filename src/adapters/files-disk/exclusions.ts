import {
  environmentMarkers,
  excludeMatcher,
  type ExclusionCause,
  isExcludable,
} from "../../core/output/exclude.ts";
import { type ArchiveFilter, isFiltered } from "../../core/task/results.ts";
import { ifAccessible } from "./fault.ts";
import type { TaskTree, Visit } from "./task-tree.ts";

/** Says why the reader does not want an entry, or anything in it. */
export type WhyExcluded = (visit: Visit) => Promise<ExclusionCause | undefined>;

export function exclusionsOf(tree: TaskTree, filter: ArchiveFilter): WhyExcluded | undefined {
  if (!isFiltered(filter)) return undefined;
  const matches = excludeMatcher(filter.exclude ?? []);
  return async ({ path, found }) => {
    if (matches(path, found.isDirectory())) return "pattern";
    if (filter.environments !== false || !found.isDirectory() || !isExcludable(path))
      return undefined;
    const markers = environmentMarkers.map((marker) => `${path}/${marker}`);
    return (await hasAny(tree, markers)) ? "environment" : undefined;
  };
}

export async function hasAny(tree: TaskTree, paths: readonly string[]): Promise<boolean> {
  for (const path of paths) if (await ifAccessible(tree.root, tree.lstat(path))) return true;
  return false;
}
