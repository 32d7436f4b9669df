/** A range of `seq` numbers, inclusive at both ends. */
type Interval = readonly [from: number, to: number];

/**
 * Tombstones for the tasks of one origin that this node has deleted: for each boot, a sorted list
 * of disjoint `seq` intervals. The set is exact, because a high-water mark would stop a voter from
 * joining an older task that is still open.
 *
 * Adjacent intervals are always merged ([1, 2] and [3, 3] become [1, 3]), so equal sets have equal
 * representations and a fully deleted boot costs one interval.
 */
export type GoneIntervals = Readonly<Record<number, readonly Interval[]>>;

/** Whether (boot, seq) has a tombstone. */
export function hasGone(gone: GoneIntervals, boot: number, seq: number): boolean {
  const intervals = gone[boot] ?? [];
  const candidate = intervals[firstReaching(intervals, seq)];
  return candidate !== undefined && candidate[0] <= seq;
}

/** Adds a tombstone. Returns the same object if it already exists. */
export function addGone(gone: GoneIntervals, boot: number, seq: number): GoneIntervals {
  if (hasGone(gone, boot, seq)) return gone;
  const intervals = gone[boot] ?? [];
  // The first interval that `seq` could merge with ends at `seq - 1` or later.
  const at = firstReaching(intervals, seq - 1);
  const before = intervals[at];
  const joinsBefore = before !== undefined && before[1] === seq - 1;
  const after = intervals[joinsBefore ? at + 1 : at];
  const joinsAfter = after !== undefined && after[0] === seq + 1;
  const joined: Interval = [joinsBefore ? before[0] : seq, joinsAfter ? after[1] : seq];
  const replaced = (joinsBefore ? 1 : 0) + (joinsAfter ? 1 : 0);
  return { ...gone, [boot]: intervals.toSpliced(at, replaced, joined) };
}

/** Binary search for the index of the first interval that ends at `seq` or later. */
function firstReaching(intervals: readonly Interval[], seq: number): number {
  let low = 0;
  let high = intervals.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const interval = intervals[middle];
    if (interval !== undefined && interval[1] < seq) low = middle + 1;
    else high = middle;
  }
  return low;
}
