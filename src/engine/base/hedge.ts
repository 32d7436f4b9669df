import type { Clock } from "../../ports/clock.ts";

/** What is done only where it turns out to be needed. */
export interface Reserve {
  /** It is needed: done at once, the first time. */
  call(): void;
  /** It is not needed any more. */
  drop(): void;
}

/**
 * How long the first ones asked may take before the others are asked too: longer than a busy node
 * takes, since more questions would make it no faster.
 * @see Dean and Barroso, "The Tail at Scale", 2013 (hedged requests)
 */
const patienceMs = 200;

/** Does `act` when it is called, or by itself after a while. */
export function createReserve(clock: Clock, act: () => void): Reserve {
  const cancel = clock.after(patienceMs, () => call());
  let isOver = false;
  function drop(): void {
    isOver = true;
    cancel();
  }
  function call(): void {
    if (isOver) return;
    drop();
    act();
  }
  return { call, drop };
}
