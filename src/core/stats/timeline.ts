import { rfc3339 } from "../rfc3339.ts";
import { addCount, binOf, type Histogram, mergeInto, summarize } from "./histogram.ts";
import {
  type BucketView,
  type EndKind,
  endKinds,
  type PeriodView,
  type StatsRange,
  statsRanges,
  type StatsView,
} from "./view.ts";

const minuteMs = 60_000;

const scales: Readonly<Record<StatsRange, { readonly bucketMs: number; readonly count: number }>> =
  {
    hour: { bucketMs: minuteMs, count: 60 },
    day: { bucketMs: 15 * minuteMs, count: 96 },
    week: { bucketMs: 120 * minuteMs, count: 84 },
  };

const counters = ["submitted", ...endKinds, "queueGrowth"] as const;

type Bucket = Record<(typeof counters)[number], number> & Record<"waited" | "ran", Histogram>;

interface Series {
  readonly range: StatsRange;
  readonly bucketMs: number;
  readonly count: number;
  /** By the bucket's number since the epoch. */
  readonly buckets: Map<number, Bucket>;
}

/**
 * Counts over time, for each range. Everything is a sum, so the order of changes does not matter
 * and a change is undone by repeating it with the opposite sign. Times are Unix milliseconds.
 */
export interface Timeline {
  /** Longest first, so a time that is too old for one is too old for the rest. */
  readonly series: readonly Series[];
  queued: number;
  /** Changes of `queued` that lie ahead, by time. There is at most one for each unfinished task. */
  readonly ahead: Map<number, number>;
  /** The time to which the timeline was last advanced. */
  advancedAt: number;
}

/** `by` is positive to count something, and negative to take it back. */
export interface Entry {
  readonly timeline: Timeline;
  readonly now: number;
  readonly by: number;
}

export function createTimeline(): Timeline {
  const series = statsRanges
    .toReversed()
    .map((range) => ({ range, ...scales[range], buckets: new Map() }));
  return { series, queued: 0, ahead: new Map(), advancedAt: 0 };
}

export function countEvent(entry: Entry, event: "submitted" | EndKind, at: number): void {
  for (const series of entry.timeline.series) {
    const bucket = bucketAt(series, at, entry.now);
    if (bucket === undefined) return;
    bucket[event] += entry.by;
  }
}

export function countDuration(entry: Entry, kind: "waited" | "ran", at: number, ms: number): void {
  const bin = binOf(ms);
  for (const series of entry.timeline.series) {
    const bucket = bucketAt(series, at, entry.now);
    if (bucket === undefined) return;
    addCount(bucket[kind], bin, entry.by);
  }
}

/** A task joins the queue (1) or leaves it (-1). */
export function countQueued({ timeline, now, by }: Entry, direction: 1 | -1, at: number): void {
  const growth = direction * by;
  if (at > now) return addCount(timeline.ahead, at, growth);
  timeline.queued += growth;
  for (const series of timeline.series) {
    const bucket = bucketAt(series, at, now);
    if (bucket === undefined) return;
    bucket.queueGrowth += growth;
  }
}

/** Undefined if the time is a whole range away. A later time comes from a clock that is ahead. */
function bucketAt(
  { bucketMs, count, buckets }: Series,
  at: number,
  now: number,
): Bucket | undefined {
  if (Math.abs(now - at) > bucketMs * count) return undefined;
  const number = Math.floor(at / bucketMs);
  let bucket = buckets.get(number);
  if (bucket === undefined) buckets.set(number, (bucket = emptyBucket()));
  return bucket;
}

function emptyBucket(): Bucket {
  const ends = { succeeded: 0, failed: 0, cancelled: 0, skipped: 0 };
  return { submitted: 0, ...ends, queueGrowth: 0, waited: new Map(), ran: new Map() };
}

/** Advances the timeline once a minute, so that it stays small even if nobody reads it. */
export function tidy(timeline: Timeline, now: number): void {
  if (Math.abs(now - timeline.advancedAt) >= minuteMs) advance(timeline, now);
}

/** Drops old buckets, and applies the changes of the queue whose time has come. */
function advance(timeline: Timeline, now: number): void {
  timeline.advancedAt = now;
  for (const { range, buckets } of timeline.series) {
    const first = firstNumber(range, now);
    for (const number of buckets.keys()) if (number < first) buckets.delete(number);
  }
  timeline.ahead.forEach((by, at) => {
    if (at > now) return;
    timeline.ahead.delete(at);
    countQueued({ timeline, now, by }, 1, at);
  });
}

function firstNumber(range: StatsRange, now: number): number {
  const { bucketMs, count } = scales[range];
  return Math.floor(now / bucketMs) - count + 1;
}

/** The sum of the timelines. Earlier queue lengths follow from the current one, going backwards. */
export function readTimelines(
  timelines: readonly Timeline[],
  range: StatsRange,
  now: number,
): Omit<StatsView, "range" | "type"> {
  for (const timeline of timelines) advance(timeline, now);
  const { bucketMs, count } = scales[range];
  const first = firstNumber(range, now);
  const current = timelines.reduce((sum, { queued }) => sum + queued, 0);
  const chosen = timelines.flatMap(({ series }) => series.filter((each) => each.range === range));
  const total = emptyBucket();
  const views: BucketView[] = [];
  for (let number = first + count - 1; number >= first; number -= 1) {
    const sum = emptyBucket();
    for (const { buckets } of chosen) addBucket(sum, buckets.get(number));
    views.push({ at: rfc3339(number * bucketMs), ...toView(sum, current - total.queueGrowth) });
    addBucket(total, sum);
  }
  return {
    bucketSeconds: bucketMs / 1_000,
    total: toView(total, current),
    buckets: views.toReversed(),
  };
}

function addBucket(sum: Bucket, bucket: Bucket | undefined): void {
  if (bucket === undefined) return;
  for (const counter of counters) sum[counter] += bucket[counter];
  mergeInto(sum.waited, bucket.waited);
  mergeInto(sum.ran, bucket.ran);
}

/** After the clock has jumped, a count may be taken back from a bucket that never had it. */
function toView(bucket: Bucket, queued: number): PeriodView {
  return {
    submitted: Math.max(0, bucket.submitted),
    succeeded: Math.max(0, bucket.succeeded),
    failed: Math.max(0, bucket.failed),
    cancelled: Math.max(0, bucket.cancelled),
    skipped: Math.max(0, bucket.skipped),
    queued: Math.max(0, queued),
    waited: summarize(bucket.waited),
    ran: summarize(bucket.ran),
  };
}
