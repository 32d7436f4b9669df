/** The stable codes for a task's `reason` (docs/causes.md). Never rename or reuse one. */
export const taskCauses = [
  // Why it ended.
  "completed",
  "already-exists",
  "exit-code",
  "signal",
  "background-jobs",
  "out-of-memory",
  "node-out-of-memory",
  "pids-limit",
  "start-failed",
  "outputs-failed",
  "members-failed",
  "failed",
  "timeout",
  "condition-unmet",
  "cancelled",
  "preempted",
  "expired",
  "dependency-unmet",
  "given-up",
  "node-lost",
  "outcome-unknown",
  // Why it will fail.
  "command-failed",
  // Why it is held.
  "no-quorum",
  "voters-removed",
  "key-undecided",
  "node-unreachable",
  "node-removed",
  "lease",
  "store-failed",
  "record-damaged",
  // Why it waits.
  "hours",
  "retry-delay",
  "condition",
  "files",
  "data",
  "dependency",
  "cleanup",
  "approval",
  "members",
  "gang",
  "max-parallel",
  "group-paused",
  "group-cancelled",
  "type-paused",
  "restored",
  "pool",
  "type-unavailable",
  "no-node",
  "nodes-declined",
  "disk-full",
  "unprepared",
  "unsaved-checkpoint",
  "slots-busy",
  "resources-busy",
  "gpus-unavailable",
  "gpu-cap",
  "preempting",
  "saving-checkpoint",
  "held-by-submitters",
  "driver",
] as const;
export type TaskCause = (typeof taskCauses)[number];

/** Code decides by `cause`. The text is only for people. */
export interface Reason {
  readonly cause: TaskCause;
  readonly text: string;
  /** Set if `text` was made from it and the counts of a group. */
  readonly status?: GroupStatus;
}

/** What the reason of an unfinished group says besides its counts. */
export interface GroupStatus {
  readonly stopping: "cancelled" | "timeout" | null;
  /** Why it does not move, such as a question or a member's reason. */
  readonly obstacle: string | null;
}
