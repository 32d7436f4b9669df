import type { Reason, TaskCause } from "../causes.ts";
import { formatDuration } from "../duration.ts";
import type { TaskRecord } from "../record/record.ts";
import type { Command } from "../register/commands.ts";
import type { Outcome } from "../register/value.ts";
import { rfc3339 } from "../rfc3339.ts";
import { isSensor, type RetryPolicy } from "../spec/spec.ts";
import type { OnLost } from "../spec/user-fields.ts";
import type { RunEnd } from "../store/journal.ts";
import { outcomeCause } from "./cause-of.ts";

/** Converts the keeper's report into the outcome that the register stores. */
export function outcomeOf(end: RunEnd): Outcome {
  const { at, exitCode, signal, reason, isKilled, unwrittenBytes, usage } = end;
  return {
    kind: outcomeKind(end),
    at,
    ...(exitCode === undefined ? {} : { exitCode }),
    ...(signal === undefined ? {} : { signal }),
    ...(reason === undefined ? {} : { reason, cause: endCause(end) }),
    ...(isKilled && { isKilled }),
    ...(unwrittenBytes === undefined ? {} : { unwrittenBytes }),
    ...(usage === undefined ? {} : { usage }),
  };
}

const endCauses = {
  unstartable: "start-failed",
  timedout: "timeout",
  stopped: "cancelled",
  lapsed: "node-lost",
  lost: "outcome-unknown",
} as const;

/** Never reads `reason`, which an external worker or a plug-in may have written. */
function endCause({ cause, breach, exitCode, signal }: RunEnd): TaskCause {
  if (cause !== "exited") return endCauses[cause];
  if (signal !== undefined) return breach ?? "signal";
  if (exitCode === 0) return "completed";
  return breach ?? (exitCode === undefined ? "failed" : "exit-code");
}

function outcomeKind({ cause, exitCode, signal }: RunEnd): Outcome["kind"] {
  switch (cause) {
    case "exited":
      return exitCode === 0 && signal === undefined ? "success" : "error";
    case "unstartable":
      return "error";
    case "timedout":
    case "stopped":
    case "lost":
      return cause;
    // The process is dead, but a quorum may already have given up on it, so `onLost` applies.
    case "lapsed":
      return "lost";
  }
}

/**
 * Returns the delay before the next attempt, or undefined if there is no retry. `tries` counts the
 * attempts that have ended, including this one. `random01` is uniform in [0, 1).
 *
 * A cancelled task is never retried, and a lost attempt follows `onLost` instead of the policy.
 */
export function nextAttempt(
  policy: RetryPolicy,
  tries: number,
  outcome: Outcome,
  random01: number,
): { readonly delayMs: number } | undefined {
  if (tries >= policy.attempts || !isRetryable(policy, outcome)) return undefined;
  return { delayMs: delayAfter(policy, tries, random01) };
}

/** Whether the next attempt gets more memory. */
export function growsMemory({ memoryPercent }: RetryPolicy, outcome: Outcome): boolean {
  return memoryPercent !== undefined && outcomeCause(outcome) === "out-of-memory";
}

/** With `onExit`, only a normal exit with one of those codes is retried. */
function isRetryable(policy: RetryPolicy, outcome: Outcome): boolean {
  const { onExit } = policy;
  const { kind, exitCode } = outcome;
  if (kind !== "error" && kind !== "timedout") return false;
  // Another attempt would end in the same way, and replace the files of this one.
  if (outcome.cause === "background-jobs") return false;
  if (onExit === undefined || growsMemory(policy, outcome)) return true;
  return kind === "error" && exitCode !== undefined && onExit.includes(exitCode);
}

/** The longest possible delay after the `tries`th attempt (from 1), in milliseconds. */
export function delayMsMaxAfter(policy: RetryPolicy, tries: number): number {
  return delayAfter(policy, tries, 0);
}

/** Jitter only shortens the delay, so the cap holds and capped delays are still spread out. */
function delayAfter(policy: RetryPolicy, tries: number, random01: number): number {
  const { delayMs, delayMsMax, jitterPercent } = policy;
  const grown = Math.min(delayMs * factorOf(policy.backoff, tries), delayMsMax);
  return Math.round(grown * (1 - (jitterPercent / 100) * random01));
}

function factorOf(backoff: RetryPolicy["backoff"], tries: number): number {
  switch (backoff) {
    case "constant":
      return 1;
    case "linear":
      return tries;
    case "exponential":
      return 2 ** (tries - 1);
  }
}

/** A finished attempt, with the task's policies that decide what follows. */
export interface EndedAttempt {
  readonly n: number;
  /**
   * The number of earlier attempts that ended. It can be less than `n - 1`: an attempt that never
   * started (unreachable keeper, killed daemon) has a number but does not count against the policy.
   */
  readonly endedBefore: number;
  readonly outcome: Outcome;
  /** A cancellation was decided. */
  readonly stop: boolean;
  readonly onLost: OnLost;
  readonly retry: RetryPolicy;
  /** When the task was created, in Unix milliseconds. A sensor's time limit counts from then. */
  readonly createdAt?: number;
}

/**
 * The command that the owner proposes when an attempt ends: close the task, or retry after a delay.
 * `now` is in unix milliseconds, and `random01` is uniform in [0, 1).
 */
export function commandAfter(ended: EndedAttempt, now: number, random01: number): Command {
  const { n, outcome, stop, onLost } = ended;
  if (stop) return { kind: "finish", n, outcome };
  if (outcome.cause === "preempted") return { kind: "retry", n, outcome };
  if (outcome.kind === "lost" && onLost === "skip") {
    return { kind: "giveup", n, why: "skipped", outcome };
  }
  const delayMs = delayOf(ended, random01);
  if (delayMs === undefined) return { kind: "finish", n, outcome };
  const { withinMs = Infinity } = ended.retry;
  const deadline = (ended.createdAt ?? now) + withinMs;
  // A sensor's last try is at its deadline, however long its interval is.
  if (now < deadline) {
    return { kind: "retry", n, outcome, notBefore: Math.min(now + delayMs, deadline) };
  }
  const tries = ended.endedBefore === 0 ? "1 check" : `${ended.endedBefore + 1} checks`;
  const last = outcome.reason === undefined ? "" : `; the last one failed: ${outcome.reason}`;
  const reason = `its condition was not met within ${formatDuration(withinMs)} (${tries})${last}`;
  const unmet = { kind: "timedout", at: outcome.at, reason, cause: "condition-unmet" } as const;
  return { kind: "finish", n, outcome: unmet };
}

/** Reruns of lost attempts are unlimited but back off, since the task may be causing the loss. */
function delayOf({ endedBefore, outcome, onLost, retry }: EndedAttempt, random01: number) {
  const tries = endedBefore + 1;
  if (outcome.kind !== "lost") return nextAttempt(retry, tries, outcome, random01)?.delayMs;
  return onLost === "rerun" ? delayAfter(retry, tries, random01) : undefined;
}

/** The reason of a task that waits for its next attempt. `last` is its last attempt's outcome. */
export function whyRetrying({ decided, createdAt }: TaskRecord, last: Outcome): Reason {
  const { retry } = decided.spec;
  if (!isSensor(retry)) return { cause: "retry-delay", text: "waiting before its next attempt" };
  const why = last.reason === undefined ? "" : ` (${last.reason.replace(/\.$/, "")})`;
  const waiting = `waiting for its condition: not met at check ${decided.value.ended ?? 1}${why}`;
  if (retry.withinMs === undefined) return { cause: "condition", text: waiting };
  const deadline = rfc3339(createdAt + retry.withinMs).replace(/\.\d+Z$/, "Z");
  return { cause: "condition", text: `${waiting}; gives up at ${deadline}` };
}
