import { taskCauses, type TaskCause } from "../causes.ts";
import { olderCause, type Uncoded } from "../older-data/reason-sentences.ts";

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
