import type { BucketView, StatsView } from "../../../core/stats/view.ts";
import { counted } from "../../../present/count.ts";
import { count, duration, ended } from "./numbers.ts";

export interface Series {
  readonly label: string;
  /** The name of a colour token. */
  readonly color: "success" | "danger" | "neutral" | "active" | "accent" | "warning";
  /** Null leaves a gap. */
  valueOf(bucket: BucketView): number | null;
}

export interface ChartSpec {
  readonly title: string;
  /** `bars` are stacked, with the first series at the bottom. */
  readonly shape: "bars" | "area" | "lines";
  readonly unit: "tasks" | "seconds";
  readonly series: readonly Series[];
  /** Shown if every value is zero or null. */
  readonly empty: string;
  caption(stats: StatsView): string;
  /** The text alternative. */
  summary(stats: StatsView): string;
}

export const throughput: ChartSpec = {
  title: "Throughput",
  shape: "bars",
  unit: "tasks",
  series: [
    { label: "Succeeded", color: "success", valueOf: ({ succeeded }) => succeeded },
    { label: "Failed", color: "danger", valueOf: ({ failed }) => failed },
    {
      label: "Cancelled or skipped",
      color: "neutral",
      valueOf: (each) => each.cancelled + each.skipped,
    },
  ],
  empty: "No task ended in this period",
  caption: ({ bucketSeconds }) => `Tasks that ended, per ${bucketName(bucketSeconds)}`,
  summary: ({ total }) =>
    `${counted(ended(total), "task")} ended: ${count(total.succeeded)} succeeded and ${count(total.failed)} failed.`,
};

export const queueLength: ChartSpec = {
  title: "Queue length",
  shape: "area",
  unit: "tasks",
  series: [{ label: "Queued", color: "accent", valueOf: ({ queued }) => queued }],
  empty: "No backlog in this period",
  caption: ({ bucketSeconds }) => `Tasks due but not started, every ${bucketName(bucketSeconds)}`,
  summary: ({ total, buckets }) =>
    `${counted(total.queued, "task")} queued now, and at most ${count(Math.max(...buckets.map(({ queued }) => queued)))}.`,
};

export const waitingTime: ChartSpec = {
  title: "Waiting time",
  shape: "lines",
  unit: "seconds",
  series: [
    { label: "Median", color: "active", valueOf: ({ waited }) => waited?.p50 ?? null },
    { label: "p95", color: "warning", valueOf: ({ waited }) => waited?.p95 ?? null },
  ],
  empty: "No task waited in this period",
  caption: () => "From being due to starting",
  summary: ({ total: { waited } }) =>
    waited === null
      ? "No task waited."
      : `The median is ${duration(waited.p50)}, and the 95th percentile ${duration(waited.p95)}.`,
};

function bucketName(seconds: number): string {
  if (seconds === 60) return "minute";
  return seconds < 3_600 ? `${seconds / 60} minutes` : `${seconds / 3_600} hours`;
}

export function formatValue({ unit }: ChartSpec, value: number | null): string {
  if (value === null) return "–";
  return unit === "seconds" ? duration(value) : count(value);
}

export function isEmpty({ series }: ChartSpec, { buckets }: StatsView): boolean {
  return series.every((each) => buckets.every((bucket) => !each.valueOf(bucket)));
}

/**
 * The middle of each bucket in Unix seconds, and then the series in reverse order. That is the
 * order of drawing, in which each bar covers the lower part of the taller one behind it.
 */
export function columnsOf({ shape, series }: ChartSpec, { buckets, bucketSeconds }: StatsView) {
  const times = buckets.map(({ at }) => Date.parse(at) / 1_000 + bucketSeconds / 2);
  const columns = series.map((each, index) =>
    buckets.map((bucket) => {
      if (shape !== "bars") return each.valueOf(bucket);
      if (!each.valueOf(bucket)) return null;
      return series
        .slice(0, index + 1)
        .reduce((sum, below) => sum + (below.valueOf(bucket) ?? 0), 0);
    }),
  );
  return [times, ...columns.toReversed()] as [number[], ...(number | null)[][]];
}

const time = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" } as const;
const clockTime = new Intl.DateTimeFormat(undefined, time);
const dayAndTime = new Intl.DateTimeFormat(undefined, { weekday: "short", ...time });
const day = new Intl.DateTimeFormat(undefined, { weekday: "short", day: "numeric" });

export function formatTick({ range }: StatsView, seconds: number): string {
  return (range === "week" ? day : clockTime).format(seconds * 1_000);
}

export function formatPeriod({ range, bucketSeconds }: StatsView, { at }: BucketView): string {
  const from = Date.parse(at);
  const start = (range === "hour" ? clockTime : dayAndTime).format(from);
  return `${start} – ${clockTime.format(from + bucketSeconds * 1_000)}`;
}
