import { createLagMeter } from "../../../src/core/peer/lag.ts";
import type { Clock } from "../../../src/ports/clock.ts";
import type { Timeline } from "../../support/timeline.ts";
import type { SimProcess } from "./sim-process.ts";

/** Unix milliseconds at which every simulation begins: 2026-11-24T10:00:00Z. */
export const beginning = 1_795_514_400_000;

/** The clocks of one machine: the one on the wall may be wrong, the steady one fast or slow. */
export interface HostClock extends Pick<Clock, "now" | "monotonic"> {
  /** From now on the wall clock is so far ahead of the truth, or behind it. */
  set(aheadMs: number): void;
  /** The sum of the sizes of all jumps of the wall clock, whichever way they went. */
  jumpedMs(): number;
  /** The greatest time that the wall clock has shown. */
  latest(): number;
  /** The Clock port, whose timers are the process's own. */
  of(process: SimProcess): Clock;
}

/** `rate`: milliseconds that the steady clock counts in a true one. */
export function createHostClock(timeline: Timeline, aheadMs: number, rate: number): HostClock {
  let ahead = aheadMs;
  let jumpedMs = 0;
  let latestBefore = 0;

  const now = (): number => Math.floor(beginning + timeline.now() + ahead);
  const monotonic = (): number => timeline.now() * rate;

  return {
    now,
    monotonic,
    latest: () => Math.max(latestBefore, now()),
    jumpedMs: () => jumpedMs,
    set(aheadNow) {
      jumpedMs += Math.abs(aheadNow - ahead);
      latestBefore = Math.max(latestBefore, now());
      ahead = aheadNow;
    },
    of: (process, lag = createLagMeter()) => ({
      lagMs: () => lag.lagMs(monotonic()),
      now,
      monotonic,
      after(delayMs, act) {
        const dueAt = monotonic() + Math.max(0, delayMs);
        let isCancelled = false;
        const takeBack = timeline.after(Math.max(0, delayMs) / rate, () =>
          process.enter(() => {
            if (isCancelled) return;
            lag.fired(dueAt, monotonic());
            act();
          }),
        );
        return () => {
          isCancelled = true;
          takeBack();
        };
      },
    }),
  };
}
