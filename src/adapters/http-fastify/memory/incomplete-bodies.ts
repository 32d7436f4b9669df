import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import type { Clock } from "../../../ports/clock.ts";
import { createBudget, type Share } from "./budget.ts";

/** Starts to count the buffered bytes of one request body. `fail` must reject the request. */
export type MeterBody = (fail: (error: BlanketError) => void) => Share;

/**
 * Bounds the memory of bodies that are still arriving. The one that has stalled longest is
 * rejected, not the newest, so that stalled clients cannot lock out the others.
 */
export function createBodyMeter(clock: Clock): MeterBody {
  const budget = createBudget(clock, limits.incompleteBodiesBytesMax);
  return (fail) => {
    const share = budget.open(() => fail(tooSlow()));
    return {
      add(bytes) {
        share.add(bytes);
        budget.reclaim(0);
      },
      release: share.release,
    };
  };
}

function tooSlow(): BlanketError {
  const bytesMax = limits.incompleteBodiesBytesMax;
  return new BlanketError(
    "REQUESTS_TOO_MANY",
    `incomplete request bodies exceed ${bytesMax / 1_048_576} MiB on this node, and this one has stalled the longest; send it again.`,
    { bytesMax },
  );
}
