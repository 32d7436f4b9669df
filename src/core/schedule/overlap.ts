// How long a retry, or a run on a lost node, holds up its schedule.
// @see docs/schedules-reference.md#a-run-on-a-lost-node

import { shortIdDigits, type TaskId } from "../ids.ts";
import type { TaskRecord } from "../record/record.ts";
import { rfc3339 } from "../rfc3339.ts";
import { isPack } from "../spec/kinds.ts";
import { boundedTimeout } from "../spec/timeout-max.ts";
import { longestStopMs } from "../stop/grace.ts";
import type { TaskType } from "../task-type/task-type.ts";
import type { Schedule } from "./schedule.ts";

/** Longer than it takes to store a retry, and too short for a tick to be missed. */
export const retryingMsMax = 30_000;

/** A time far ahead comes from a wrong clock, and must not stop the schedule. */
export function isRetrying({ retryingUntil = 0 }: Schedule, now: number): boolean {
  return now < retryingUntil && retryingUntil <= now + 2 * retryingMsMax;
}

/** A new run is decided only after the retries have ended, so its schedule forgets them. */
export function withoutRetries(schedule: Schedule): Schedule {
  const { retryingUntil: _until, retriedRuns: _runs, ...rest } = schedule;
  return rest;
}

/** Short enough that a nightly job misses no night. */
const untimedMsMin = 12 * 3_600_000;

interface LostFacts {
  /** Since when this node has not reached the attempt's owner, in schedule time. */
  readonly lostAt: number;
  /** Undefined if this node lacks the task's type. */
  readonly type: Pick<TaskType, "timeoutMs" | "killGraceMs"> | undefined;
  /** How long the longest of the schedule's kept runs took. */
  readonly longestRunMs: () => number;
}

/**
 * The time after which a claimed attempt on a lost node is taken to have ended. Its keeper enforces
 * the timeout without the daemon. Without a timeout, the time is an estimate.
 */
export function mayRunUntil(record: TaskRecord, facts: LostFacts): number {
  const { lostAt, type } = facts;
  const { spec, value } = record.decided;
  const started = record.started[value.n];
  // The timeout in a pack's spec is that of one item.
  const askedMs = isPack(spec) ? 0 : (spec.timeoutMs ?? started?.timeoutMs ?? type?.timeoutMs);
  const timeoutMs = boundedTimeout(spec, askedMs ?? 0);
  const isInBatchQueue = started === undefined && record.job !== undefined;
  if (timeoutMs === 0 || isInBatchQueue)
    return lostAt + Math.max(untimedMsMin, 2 * facts.longestRunMs(), timeoutMs);
  // The owner's clock may be wrong, but the attempt started between these two times.
  const startedAt = Math.min(Math.max(started?.at ?? lostAt, record.createdAt), lostAt);
  return startedAt + timeoutMs + longestStopMs(spec.killGraceMs ?? type?.killGraceMs ?? 0);
}

/** A run that keeps later ones from starting, and has an attempt or its voters on lost nodes. */
export interface LostRun {
  readonly id: TaskId;
  /** Their names. */
  readonly nodes: readonly string[];
  /** They are its voters, so they may also start an attempt that this node does not know of. */
  readonly lacksQuorum: boolean;
  readonly awayMs: number;
  /** When the schedule goes on by itself. Infinity while the run has other work, or no quorum. */
  readonly until: number;
}

/** A phrase about the run's schedule. */
export function whyHeldUp({ id, nodes, lacksQuorum, until }: LostRun): string {
  const run = id.slice(0, shortIdDigits);
  const node = nodes.join(" and ");
  if (lacksQuorum)
    return `its run ${run} may be started by ${node}, which cannot be reached; no other run starts until that run has a quorum again`;
  const limit = Number.isFinite(until) ? `, or until ${rfc3339(toMinute(until))}` : "";
  return `its run ${run} may still be going on ${node}, which is unreachable; no other run starts until ${node} answers${limit}`;
}

/** Rounds up, so that the text does not change from one look to the next. */
function toMinute(time: number): number {
  return Math.ceil(time / 60_000) * 60_000;
}

export function lostRunAdvice({ id, nodes, lacksQuorum }: LostRun): readonly string[] {
  const node = nodes.join(" or ");
  const giveUp = `let the schedule go on with \`blanket cancel --force ${id.slice(0, shortIdDigits)}\``;
  return [
    `Start Blanket on ${node}, or reconnect it.`,
    lacksQuorum
      ? `If that is impossible, ${giveUp}. The run can still start if ${node} returns.`
      : `If you know that the run has ended, ${giveUp}.`,
  ];
}
