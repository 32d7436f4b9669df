import { createHash } from "node:crypto";

import type { JobStatus } from "../../core/driver/job.ts";
import { isTaskId, type TaskId } from "../../core/ids.ts";
import type { JournalStarting } from "../../core/store/journal.ts";
import type { Dialect } from "./dialect.ts";
import type { CopyLog } from "./masked-logs.ts";
import type { Plan } from "./state-files.ts";
import type { Memory, Seen } from "./state.ts";

/** An attempt whose state directory may exist. Times are monotonic unless they say otherwise. */
export interface Attempt extends Memory {
  readonly id: TaskId;
  readonly attempt: number;
  /** The name of its state directory. */
  readonly name: string;
  readonly jobName: string;
  /** Unix milliseconds. No reported time is earlier, whatever the other hosts' clocks say. */
  readonly claimedAt: number;
  /** Creates or reads the state directory. Repeated until it succeeds. */
  open?: (() => Promise<void>) | undefined;
  plan?: Plan | undefined;
  seen?: Seen;
  beatSeenAt?: number;
  logCopies?: readonly CopyLog[];
  /** Granted by the engine to this daemon. */
  leaseUntil?: number;
  /** After a restart, a leased job is withdrawn unless the engine renews its lease by then. */
  renewalDueAt?: number | undefined;
  /** What the state directory has been told. */
  readonly written: { stop?: Memory["stop"]; leaseUntil?: number };
  /** What the listener has been told. */
  told: { status?: JobStatus; startedAt?: number; verdict?: true };
  isAcknowledged: boolean;
  /** Why its files cannot be read or written. */
  fault?: string | undefined;
}

/**
 * A deleted task's id can be used again, and a stale job must not find the new attempt's lock. So
 * the name includes a token that depends on the launch, and on the node's results directory.
 */
export function nameOf(root: string, id: TaskId, attempt: number, entry: JournalStarting): string {
  const hash = createHash("sha256").update(JSON.stringify([root, id, attempt, entry.startedAt]));
  return `${id}.${attempt}.${hash.digest("hex").slice(0, 8)}`;
}

/** Undefined if `name` is not that of a state directory. */
export function newAttempt(
  dialect: Dialect,
  name: string,
  claimedAt: number,
  monotonic: number,
): Attempt | undefined {
  const [, id = "", number, token = ""] = /^([\w-]+)\.(\d+)\.([0-9a-f]{8})$/.exec(name) ?? [];
  if (!isTaskId(id)) return undefined;
  const attempt = Number(number);
  return {
    id,
    attempt,
    name,
    jobName: dialect.jobName(id, attempt, token),
    claimedAt,
    jobIds: [],
    submission: "never",
    mayHaveRun: false,
    changedAt: monotonic,
    aliveAt: monotonic,
    written: {},
    told: {},
    isAcknowledged: false,
  };
}

/** The first cause counts, as in the script. A later order may only shorten the grace period. */
export function orderStop(attempt: Attempt, order: NonNullable<Memory["stop"]>): void {
  const { stop } = attempt;
  if (stop === undefined) attempt.stop = order;
  else if (order.at + order.graceMs < stop.at + stop.graceMs) {
    attempt.stop = { ...order, cause: stop.cause };
  }
}

/** Turns an expired lease into a stop, so that later extensions have no effect. */
export function checkLease(attempt: Attempt, monotonic: number): void {
  const isPending = attempt.seen?.lock === "free";
  const until = attempt.leaseUntil ?? (isPending ? attempt.renewalDueAt : undefined);
  if (until === undefined || monotonic < until) return;
  orderStop(attempt, { cause: "lapsed", graceMs: 0, at: monotonic });
}
