/** The consequences of permanently removing some nodes now. */
export interface RemovalPreview {
  /** Unfinished tasks that these nodes vote on. */
  readonly votes: number;
  /** Those of them that would lose their quorum permanently. */
  readonly stranded: number;
  /** The ids of the first few stranded tasks. */
  readonly strandedIds: readonly string[];
  /** Named records, such as schedules, that would lose their quorum until a node takes over. */
  readonly strandedRecords: number;
  /** Tasks that would have no quorum until an unreachable node returns. */
  readonly blocked: number;
  /** The names of those unreachable nodes. */
  readonly blockedBy: readonly string[];
  /** Waiting tasks and schedules that have the tag of one of these nodes. */
  readonly pinned: number;
  /** Ended tasks whose logs and results exist only on these nodes. */
  readonly filesLost: number;
  /** Omitted if there are none, like the next. */
  readonly dataLost?: DataLoss;
  readonly scheduleLosses?: readonly ScheduleLoss[];
}

/** The versions of data sets that exist only on some nodes, and the first few as `NAME@VERSION`. */
export interface DataLoss {
  readonly count: number;
  readonly versions: readonly string[];
}

/** A task type or a channel that no remaining live node has, and the schedules that use it. */
export interface ScheduleLoss {
  readonly kind: "type" | "channel";
  readonly name: string;
  readonly schedules: readonly string[];
}

/** The result of removing a node. The counts of the preview are from before any vote moved. */
export interface Removal extends RemovalPreview {
  readonly id: string;
  /** Votes that can move but have not moved yet. */
  readonly remaining: number;
}

/** The work that a leaving node has left, as counted by that node. */
export interface EvacuationProgress {
  /** Nothing depends on the node any more, and the remaining nodes have all of its records. */
  readonly isSafe: boolean;
  readonly running: number;
  /** Records that it votes on, and submissions that it holds undecided. */
  readonly votes: number;
  /** Tasks whose logs, results or uploads it has yet to copy. */
  readonly files: number;
  /** Versions of data sets that it has yet to hand over. Omitted if there are none. */
  readonly data?: number;
  /** Why it cannot finish without an operator. */
  readonly problem?: string;
}

/** Counting votes scans every open record, so a large backlog is counted less often. */
export function recountDelayMs(votes: number): number {
  return Math.min(200 + votes / 25, 2_000);
}

/** What a recovery does with a task that depended on the lost nodes. */
export type Fate = "running" | "waiting" | "rerun" | "givenUp";

/** The tasks with one fate, and the ids of the first few. */
export interface FateView {
  readonly count: number;
  readonly ids: readonly string[];
}

/** The plan of a recovery, from before it changed anything. */
export interface Recovery extends Readonly<Record<Fate, FateView>> {
  /** The names of the nodes that had yet to be removed. */
  readonly nodes: readonly string[];
  /** Schedules, secrets and task types that a remaining node takes over. */
  readonly records: number;
  /** Waiting tasks and schedules that have the tag of one of the nodes. */
  readonly pinned: number;
  /** Ended tasks whose logs and results existed only on the nodes. */
  readonly filesLost: number;
  readonly dataLost?: DataLoss;
  /** The tasks and records that are not settled yet. */
  readonly remaining: number;
}
