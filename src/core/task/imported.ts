import type { NodeId } from "../ids.ts";

/** Extra fields on the record of a task that was imported from another cluster. */
export interface Imported {
  /** Import time in unix milliseconds. The retention period restarts from here. */
  readonly at: number;
  /** The importing node, which stores the task's results. */
  readonly node: NodeId;
  /** Names of the nodes that the task ran on, which this cluster may not know. */
  readonly names: Readonly<Record<string, string>>;
}
