import type { Hash } from "../ids.ts";
import type { DataTree } from "../spec/data-use.ts";

/** A copy that a node is getting. */
export interface DataTransfer {
  /** The `treeId`. */
  readonly id: string;
  /** `stalled`: no reachable node sends the missing files. An unknown state means `failed`. */
  readonly state: "fetching" | "stalled" | "failed";
  /** Both are 0 until the node has read the manifest. */
  readonly missingBytes: number;
  readonly totalBytes: number;
  /** Why it has failed. */
  readonly problem?: string;
}

/** What a node gossips about its copies of data sets. */
export interface DataFacts {
  /** The `treeId` of whole copies, sorted. */
  readonly held: readonly string[];
  readonly transfers: readonly DataTransfer[];
}

export function treeId(hash: Hash, tree: DataTree): string {
  return hash(tree).slice(0, 12);
}
