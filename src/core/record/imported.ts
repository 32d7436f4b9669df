import type { NodeId } from "../ids.ts";

/** Extra fields on the record of a task that was imported from another cluster. */
export interface Imported {
  /** Import time in unix milliseconds. The retention period restarts from here. */
  readonly at: number;
  /** The importing node, which stores the task's results. */
  readonly node: NodeId;
  /** Names of the nodes that the task ran on, which this cluster may not know. */
  readonly names: Readonly<Record<string, string>>;
  /** It came from a backup, which has all that a retry of a group needs. */
  readonly isRestored?: true;
}

/** Whether the task ended in another cluster. A retry gives a restored group another epoch here. */
export function endedElsewhere(record: {
  readonly imported?: Imported;
  readonly decided: { readonly epoch: number };
}): boolean {
  const { imported, decided } = record;
  return imported !== undefined && !(imported.isRestored && decided.epoch > 0);
}
