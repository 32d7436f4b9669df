import { backoffMs } from "../../core/backoff.ts";

const redialMs = { first: 1_000, max: 15_000 };
/** Where many are missing, one of them is dialled in this time on average. */
const missingEveryMs = 3_000;

/**
 * How long to wait before a node is dialled again that has not answered `failures` times, while
 * `missing` nodes are sought in all: 1, 2, 4 … 15 seconds, or more where they are many. `chance` (0
 * to 1) varies it, so that nodes which lost each other at one time do not dial at one time.
 */
export function retryDelayMs(failures: number, missing: number, chance: number): number {
  const spreadMs = missing * missingEveryMs;
  const delayMs = spreadMs > redialMs.max ? spreadMs : backoffMs(redialMs, failures - 1);
  return delayMs * (0.75 + chance / 2);
}
