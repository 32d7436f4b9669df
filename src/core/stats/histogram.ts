import type { DurationsView } from "./view.ts";

/** Counts of durations by logarithmic bin. Empty bins are absent. */
export type Histogram = Map<number, number>;

/** The middle of a bin is then within 9.1% of every duration in it. */
const binsPerDoubling = 4;
/** Durations above 2^32 ms, which is 50 days, share the last bin. */
const binMax = 32 * binsPerDoubling;

/** Bin 0 holds everything below 1 ms, including the negative durations that clock skew causes. */
export function binOf(durationMs: number): number {
  if (durationMs < 1) return 0;
  return Math.min(binMax, 1 + Math.floor(Math.log2(durationMs) * binsPerDoubling));
}

/** Adds to a count in a map that has no zeros. */
export function addCount<Key>(counts: Map<Key, number>, key: Key, by: number): void {
  const count = (counts.get(key) ?? 0) + by;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

export function mergeInto(target: Histogram, source: Histogram): void {
  for (const [bin, count] of source) addCount(target, bin, count);
}

export function summarize(histogram: Histogram): DurationsView | null {
  const bins = [...histogram].filter(([, count]) => count > 0).toSorted(([a], [b]) => a - b);
  const count = bins.reduce((sum, [, each]) => sum + each, 0);
  function percentile(percent: number): number {
    let left = Math.ceil((count * percent) / 100);
    const [bin] = bins.find(([, each]) => (left -= each) <= 0) ?? [0];
    return bin === 0 ? 0 : Number((2 ** ((bin - 0.5) / binsPerDoubling) / 1_000).toPrecision(3));
  }
  return count === 0 ? null : { count, p50: percentile(50), p95: percentile(95) };
}
