// Which of several failures in a row a channel hears of. The receipt of each failure carries the
// count, so that it outlasts restarts and the deletion of earlier runs.

import { deliveryState, type Receipt } from "../record/receipt.ts";

/** What goes into the receipt of a failure or a recovery. */
export type SeriesFacts = Pick<Receipt, "failures" | "toldAt" | "withheld">;

export interface SeriesPolicy {
  readonly afterFailures?: number | undefined;
  /** Undefined if every failure is sent. */
  readonly remindMs?: number | undefined;
}

/** `previous` is the receipt of the failure just before this one. */
export function judgeFailure(
  previous: Receipt | undefined,
  { afterFailures = 1, remindMs = 0 }: SeriesPolicy,
  now: number,
): SeriesFacts {
  const failures = previous === undefined ? 1 : (previous.failures ?? 1) + 1;
  if (failures < afterFailures)
    return { failures, withheld: `it is failure ${failures} of the ${afterFailures} needed` };
  const toldAt = previous && lastToldAt(previous);
  // A time from a clock that was ahead must not silence the channel for longer.
  return toldAt !== undefined && Math.abs(now - toldAt) < remindMs
    ? { failures, toldAt, withheld: "it is folded into an earlier message" }
    : { failures };
}

/** The end of failures that nobody has heard of is no news. */
export function judgeRecovery(failure: Receipt | undefined): SeriesFacts {
  if (failure?.failures === undefined) return {};
  return failure.withheld !== undefined && failure.toldAt === undefined
    ? { withheld: "no failure was reported" }
    : { failures: failure.failures };
}

function lastToldAt(receipt: Receipt): number | undefined {
  if (receipt.withheld !== undefined) return receipt.toldAt;
  return deliveryState(receipt) === "delivered" ? receipt.at : undefined;
}
