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
interface Explained {
  readonly state: string;
  readonly reason?: string | null | undefined;
  /** Absent in what 0.3.0 or earlier wrote. A later release may have other values. */
  readonly cause?: string | null | undefined;
  readonly startedAt?: string | null;
  readonly exitCode?: number | null | undefined;
  readonly signal?: string | null | undefined;
  readonly job?: object | null;
  readonly pack?: object | undefined;
  readonly group?: object | null | undefined;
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

/**
 * The cause in a reason that 0.3.0 or earlier wrote, which had no codes. These sentences are fixed:
 * do not change them when you reword a message.
 */
export function olderCause(older: Explained): TaskCause | "overlap" | undefined {
  const { state, reason, exitCode, group } = older;
  const text = reason ?? "";
  switch (state) {
    case "ERROR":
      return olderMemoryCause(older, text);
    case "SUCCESS":
      // An external worker chooses its text, but always reports an exit code with a success.
      return exitCode !== 0 && text.startsWith("skipped: ") ? "already-exists" : undefined;
    case "LOST":
    case "SKIPPED":
      return text === "given up by an operator" ? "given-up" : undefined;
    case "tick":
      return text.startsWith("the previous run") ? "overlap" : undefined;
    case "TIMEDOUT":
      return text.startsWith("its condition was not met within ") ? "condition-unmet" : undefined;
    default:
      return group && text.includes("waiting for approval: ") ? "approval" : olderWait(text);
  }
}

/** An external worker chooses its text, but has no signal, members or job. */
function olderMemoryCause({ signal, job, pack, group }: Explained, text: string) {
  if (signal === "SIGKILL" && text.startsWith("Killed: ")) {
    if (text.startsWith("Killed: out of memory (limit ")) return "out-of-memory";
    return /^Killed: (?:the node ran )?out of memory/.test(text) ? "node-out-of-memory" : undefined;
  }
  const isOfMember = /\((?:Killed: out of memory \(limit |Slurm job \S+ ended as OUT_OF_MEMORY)/;
  const isOfSlurm = job !== null && /^Slurm job \S+ ended as OUT_OF_MEMORY/.test(text);
  return isOfSlurm || ((pack ?? group) && isOfMember.test(text)) ? "out-of-memory" : undefined;
}

function olderWait(text: string): TaskCause | undefined {
  if (text === "it was restored from a backup") return "restored";
  if (/\bvoters? (?:was|were) removed \(/.test(text)) return "voters-removed";
  return /^(?:no live node |the driver \S+ on |the task type )/.test(text) ? "no-node" : undefined;
}
