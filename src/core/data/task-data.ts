// How a running task reaches its data sets.

import { isDataTree } from "../spec/data-use.ts";

/** A symbolic link in a task's directory. */
export interface DataLink {
  /** Relative to that directory. */
  readonly path: string;
  /** The absolute path of a tree. */
  readonly target: string;
  /** `NAME@VERSION`. */
  readonly reference: string;
}

/** The directory that has all trees of a node, given the paths of some. */
export function dataRootOf(treePaths: readonly string[] = []): string | undefined {
  return treePaths[0]?.split("/").slice(0, -2).join("/");
}

/**
 * A link to a whole tree is not one of a task's files, whoever made it. Every reader of the task's
 * directory skips it, as if it did not exist.
 */
export function isDataLink(target: string, dataRoot: string): boolean {
  return target.startsWith(`${dataRoot}/`) && isDataTree(target.slice(dataRoot.length + 1));
}
