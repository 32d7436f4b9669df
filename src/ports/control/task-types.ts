import type { TypeEntry } from "../../core/task-type/type-entry.ts";

/** A task type as users see it. */
export interface ClusterType extends TypeEntry {
  /** The digest of the type file on each node that has it. */
  readonly nodes: Readonly<Record<string, string>>;
}

/** Reads the task types of all nodes. */
export interface TypeControl {
  types(): Promise<readonly ClusterType[]>;
  /** @throws TYPE_NOT_FOUND */
  type(name: string): Promise<ClusterType>;
}
