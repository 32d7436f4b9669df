import { timeoutFor } from "../../core/peer/round-trip.ts";
import type { Clock } from "../../ports/clock.ts";

/** A fallback action that runs at most once, and only if it turns out to be needed. */
export interface Hedge {
  /** Runs the action now, unless it has already run or was cancelled. */
  fire(): void;
  cancel(): void;
}

/**
 * The shortest wait for the first requests before sending the rest. This exceeds the response time
 * of a busy node, because extra requests would only add load.
 * @see Dean and Barroso, "The Tail at Scale", 2013 (hedged requests)
 */
const hedgeDelayMs = 200;

/**
 * Runs `action` on `fire` or after the hedge delay, whichever comes first. `roundTripMs` is that of
 * the first requests.
 */
export function createHedge(clock: Clock, roundTripMs: number, action: () => void): Hedge {
  const cancelTimer = clock.after(timeoutFor("hedge", hedgeDelayMs, roundTripMs), () => fire());
  let isDone = false;
  function cancel(): void {
    isDone = true;
    cancelTimer();
  }
  function fire(): void {
    if (isDone) return;
    cancel();
    action();
  }
  return { fire, cancel };
}
