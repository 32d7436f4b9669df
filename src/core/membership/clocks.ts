// Chooses among clocks that may disagree. An offset is how far a clock is ahead of this node's.

/** Clocks that differ by more than this disagree. Voters allow as much in a time condition. */
const agreeMsMax = 2_000;
/** Another node's time lags by the delay of the latest probe, so a small offset means nothing. */
const noiseMsMax = 500;

/** Of an even number it is the lower of the middle two, so that all nodes choose the same clock. */
export function medianOffset(offsetsMs: readonly number[]): number {
  return offsetsMs.toSorted((a, b) => a - b)[Math.floor((offsetsMs.length - 1) / 2)] ?? 0;
}

/** The median, if more than half of the clocks agree with it. */
export function majorityOffset(offsetsMs: readonly number[]): number | undefined {
  const median = medianOffset(offsetsMs);
  const agreeing = offsetsMs.filter((offset) => Math.abs(offset - median) <= agreeMsMax);
  return 2 * agreeing.length > offsetsMs.length ? median : undefined;
}

/** The local time, unless it clearly differs from the time of other nodes. */
export function correctedTime(local: number, reference: number): number {
  return Math.floor(Math.abs(reference - local) > noiseMsMax ? reference : local);
}
