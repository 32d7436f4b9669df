import type { Clock } from "../../ports/clock.ts";

/** The wall clock with its backward jumps removed. */
export interface ForwardClock {
  now(): number;
  /** Converts a wall-clock time to this clock's time. */
  at(wallTime: number): number;
}

/** A smaller drop of the wall clock against the monotonic clock is noise, not a jump. */
const toleranceMs = 1_000;

export function createForwardClock(clock: Clock): ForwardClock {
  let offsetMs = clock.now() - clock.monotonic();
  let setBackMs = 0;

  function at(wallTime: number): number {
    const before = offsetMs;
    offsetMs = clock.now() - clock.monotonic();
    if (offsetMs < before - toleranceMs) setBackMs += before - offsetMs;
    return wallTime + setBackMs;
  }

  return { at, now: () => at(clock.now()) };
}
