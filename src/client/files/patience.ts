import { setTimeout as sleep } from "node:timers/promises";

import { BlanketError } from "../../core/errors.ts";
import type { Observer } from "../api/observer.ts";
import { isOutage } from "../failures.ts";

/** Long enough for a machine to restart. */
const patienceMs = 120_000;
const pauseMs = 500;
/** A node that answers, and then breaks off at the same byte each time, cannot read that far. */
const breaksMax = 5;

/**
 * Returns the error handler of a long transfer. It resolves when the transfer should continue from
 * `position`, and rethrows the error if that is permanent or if the position has stopped moving.
 */
export function createPatience(
  what: string,
  { signal, onNotice }: Observer,
): (error: unknown, position: number) => Promise<undefined> {
  let last = { position: -1, at: 0, breaks: 0 };
  return async (error, position) => {
    const isFirst = last.position < 0;
    if (position > last.position) last = { position, at: performance.now(), breaks: 0 };
    if (!(error instanceof BlanketError)) last.breaks += 1;
    const isOver = last.breaks > breaksMax || performance.now() - last.at > patienceMs;
    if (isOver || signal?.aborted || !isTransient(error)) throw error;
    if (isFirst)
      onNotice?.({ kind: "outage", message: `${what} broke off; trying to continue it.` });
    await sleep(pauseMs);
    if (signal?.aborted) throw error;
    return undefined;
  };
}

/** An error of another kind comes from the body of a response that was cut short. */
function isTransient(error: unknown): boolean {
  if (!(error instanceof BlanketError)) return true;
  if (error.code === "STORE_UNAVAILABLE") return false;
  // The node ends a request after 15 minutes.
  if (error.code === "BODY_MALFORMED") return true;
  return isOutage(error);
}
