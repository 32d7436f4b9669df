// Repeating requests that have failed, and polling for a condition.

import { setTimeout as sleep } from "node:timers/promises";

import { BlanketError } from "../core/errors.ts";
import { hasCode, isOutage, isUnavailable, mayPass } from "./failures.ts";

interface Policy {
  /** `earlier` has the errors since the last progress. */
  readonly isTransient: (error: unknown, earlier: readonly unknown[]) => boolean;
  /** The pause before each retry. */
  readonly pausesMs: readonly number[];
  /** If set, the last pause repeats until there has been no progress for this long. */
  readonly patienceMs?: number;
}

/** About 30 s in total. */
const reconnectMs = [100, 250, 500, 1_000, 2_000, 4_000, 8_000, 15_000];

export const policies = {
  /** Brief, because the address may simply be wrong. */
  submission: { isTransient: mayPass, pausesMs: [200, 1_000, 3_000] },
  /** An idempotent request to a node that has responded before. Outlasts the node's restart. */
  request: { isTransient: mayPass, pausesMs: [500], patienceMs: 30_000 },
  stream: { isTransient: mayPass, pausesMs: reconnectMs },
  /** The workers may be on another node than the one that is called. */
  workers: { isTransient: isOutage, pausesMs: reconnectMs },
  /** Outlasts the restart of a machine. */
  transfer: { isTransient: mayContinue, pausesMs: [500], patienceMs: 120_000 },
  /** A task outlives its node, and may fail if its call to that node does. */
  ownNode: { isTransient: isRestarting, pausesMs: [500], patienceMs: 300_000 },
  /** A new cluster refuses changes for a moment while it chooses its voters. */
  newCluster: { isTransient: isUnavailable, pausesMs: [500], patienceMs: 15_000 },
  /** The node lacks a record, which another node is about to send it. */
  syncing: { isTransient: isSyncing, pausesMs: [500], patienceMs: 30_000 },
} satisfies Record<string, Policy>;

/** A node that answers, and then breaks off at the same byte each time, cannot read that far. */
const breaksMax = 5;

/** An error of another kind comes from the body of a response. */
const isCutShort = (error: unknown): boolean => !(error instanceof BlanketError);

function mayContinue(error: unknown, earlier: readonly unknown[]): boolean {
  if (isCutShort(error)) return earlier.filter(isCutShort).length < breaksMax;
  // A full or failing disk would only be sent the same bytes again.
  if (hasCode(error, "STORE_UNAVAILABLE")) return error.details["reason"] === "STARTING";
  // The node ends a request after 15 minutes.
  return hasCode(error, "BODY_MALFORMED") || isOutage(error);
}

function isSyncing(error: unknown): boolean {
  return hasCode(error, "NODE_SYNCING");
}

function isRestarting(error: unknown, earlier: readonly unknown[]): boolean {
  if (!(error instanceof BlanketError)) return false;
  // A node that has just started needs a moment to reach the task's voters.
  if (error.code === "TASK_UNDECIDED") return earlier.length > 0;
  if (error.code !== "NODE_UNREACHABLE") return mayPass(error);
  return ["ECONNREFUSED", "ECONNRESET", "EPIPE"].includes(String(error.details["reason"]));
}

interface RetryOptions {
  readonly signal?: AbortSignal | undefined;
  /** Called before the first retry since the last progress. */
  readonly onOutage?: (error: unknown) => void;
}

/** The first use of `performance` loads eight of Node's modules, which takes 2 % of a command. */
const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;

/**
 * Returns an error handler that resolves when it is time to try again, and otherwise rethrows. A
 * `progress` above the last one, such as a count of bytes, renews the policy's allowance.
 */
export function createRetry(policy: Policy, { signal, onOutage }: RetryOptions = {}) {
  const { isTransient, pausesMs, patienceMs = 0 } = policy;
  let last = { progress: -1, at: nowMs(), errors: [] as unknown[] };
  return async (error: unknown, progress = -1): Promise<undefined> => {
    if (progress > last.progress) last = { progress, at: nowMs(), errors: [] };
    const { at, errors } = last;
    const isOver = patienceMs ? nowMs() - at > patienceMs : !pausesMs[errors.length];
    if (isOver || !isTransient(error, errors)) throw error;
    if (errors.length === 0 && !signal?.aborted) onOutage?.(error);
    await sleep(pausesMs[errors.length] ?? pausesMs.at(-1), undefined, { signal });
    errors.push(error);
  };
}

/** `send` must be safe to repeat after the errors that the policy calls transient. */
export async function withRetries<T>(
  policy: Policy,
  send: () => Promise<T>,
  options?: RetryOptions,
): Promise<T> {
  const retry = createRetry(policy, options);
  for (;;) {
    try {
      return await send();
    } catch (error) {
      await retry(error);
    }
  }
}

interface UntilOptions {
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** The pause before the next check. */
  readonly pauseMs?: (waitedMs: number) => number;
}

/** Adds about a tenth to the wait. */
const usualPauseMs = (waitedMs: number): number => Math.min(20 + waitedMs / 10, 1_000);

/** Returns the first result of `check` other than false or undefined; undefined on timeout. */
export async function until<T>(
  check: () => Promise<T | false | undefined> | T | false | undefined,
  { timeoutMs = Infinity, signal, pauseMs = usualPauseMs }: UntilOptions = {},
): Promise<T | undefined> {
  const since = nowMs();
  const waited = () => nowMs() - since;
  for (;;) {
    const found = await check();
    if (found !== undefined && found !== false) return found;
    if (waited() >= timeoutMs) return undefined;
    const nextMs = Math.min(waited() + pauseMs(waited()), timeoutMs);
    // A timer can fire early, which would add checks just before the deadline.
    do await sleep(Math.max(nextMs - waited(), 0), undefined, { signal });
    while (waited() < nextMs);
  }
}
