import type { Clock } from "../../ports/clock.ts";

/** The wall clock as it would stand had it never been set back. */
export interface ForwardClock {
  now(): number;
  /** What it will show when the wall clock shows this. */
  at(wallTime: number): number;
}

/** What two readings of the wall and the steady clock may differ by without one having been set. */
const readingMsMax = 1_000;

export function createForwardClock(clock: Clock): ForwardClock {
  let lead = clock.now() - clock.monotonic();
  let setBackMs = 0;

  function at(wallTime: number): number {
    const before = lead;
    lead = clock.now() - clock.monotonic();
    if (lead < before - readingMsMax) setBackMs += before - lead;
    return wallTime + setBackMs;
  }

  return { at, now: () => at(clock.now()) };
}
