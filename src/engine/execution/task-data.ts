// The data sets of an attempt, as its command sees them.

import type { DataLink } from "../../core/data/task-data.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { DataStore } from "../../ports/data-store.ts";
import type { DirectoryPlan } from "../../ports/files.ts";
import type { RunRequest } from "../../ports/runner.ts";

export function dataLinksOf(store: DataStore, { data = [] }: TaskSpec): readonly DataLink[] {
  return data.flatMap(({ tree, ...use }) =>
    tree ? { path: use.path, target: store.pathOf(tree), reference: referenceText(use) } : [],
  );
}

/** A command that runs in another directory has only the variables. */
export function linksFor(spec: TaskSpec, links: readonly DataLink[]): Pick<DirectoryPlan, "links"> {
  return links.length === 0 || spec.cwd !== undefined ? {} : { links };
}

export function dataPathsOf(links: readonly DataLink[]): Pick<RunRequest, "dataPaths"> {
  return links.length === 0 ? {} : { dataPaths: [...new Set(links.map(({ target }) => target))] };
}
