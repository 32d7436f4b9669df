import type { Clock } from "../../ports/clock.ts";

/** What is done only where it turns out to be needed. */
export interface Hedge {
  /** It is needed: done at once, the first time. */
  fire(): void;
  /** It is not needed any more. */
  cancel(): void;
}

/**
 * How long the first ones asked may take before the others are asked too: longer than a busy node
 * takes, since more questions would make it no faster.
 * @see Dean and Barroso, "The Tail at Scale", 2013 (hedged requests)
 */
const patienceMs = 200;

/** Does `act` when it is called, or by itself after a while. */
export function createHedge(clock: Clock, act: () => void): Hedge {
  const cancelTimer = clock.after(patienceMs, () => fire());
  let isOver = false;
  function cancel(): void {
    isOver = true;
    cancelTimer();
  }
  function fire(): void {
    if (isOver) return;
    cancel();
    act();
  }
  return { fire, cancel };
}
