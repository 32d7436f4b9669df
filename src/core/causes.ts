import { olderCause, type Uncoded } from "./older-data/reason-sentences.ts";

/** The stable codes for a task's `reason` (docs/causes.md). Never rename or reuse one. */
export const taskCauses = [
  // Why it ended.
  "completed",
  "already-exists",
  "exit-code",
  "signal",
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

/** The fields that a task's view, an outcome and a skipped tick have in common. */
interface Explained extends Uncoded {
  /** A stored reason may have none, and a later release may have other values. */
  readonly cause?: string | null | undefined;
  readonly startedAt?: string | null;
}

const impliedCauses: Readonly<Record<string, TaskCause>> = {
  SUCCESS: "completed",
  TIMEDOUT: "timeout",
  STOPPED: "cancelled",
  EXPIRED: "expired",
  SKIPPED: "dependency-unmet",
  LOST: "outcome-unknown",
};

/** The cause of a task or an attempt of any release, as a code that this release knows. */
export function causeOf(task: Explained): TaskCause | null {
  const stated = task.cause ?? olderCause(task);
  const known = taskCauses.find((cause) => cause === stated);
  return known ?? (task.state === "ERROR" ? errorCause(task) : (impliedCauses[task.state] ?? null));
}

function errorCause({ exitCode, signal, group, pack, startedAt }: Explained): TaskCause {
  if (group ?? pack) return "members-failed";
  if (signal) return "signal";
  if (exitCode) return "exit-code";
  return startedAt === null ? "start-failed" : "failed";
}

export function outcomeCause(
  outcome: Omit<Explained, "state"> & { readonly kind: string },
): TaskCause | null {
  return causeOf({ ...outcome, state: outcome.kind.toUpperCase() });
}
