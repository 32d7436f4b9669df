import { bytesText } from "../../../core/bytes.ts";
import type { StatsRange, StatsView } from "../../../core/stats/view.ts";
import { counted } from "../../../present/count.ts";
import { coresText } from "../../../present/usage.ts";
import { count, duration, ended } from "./numbers.ts";

interface Bucket {
  readonly at: string;
  /** Shown after the time. */
  readonly note?: string;
}

/** The data of a chart. With the range `all`, its buckets are moments at any distance. */
export interface Timeline<B extends Bucket = Bucket> {
  /** `days` are in UTC. */
  readonly range: StatsRange | "all" | "days";
  readonly bucketSeconds: number;
  readonly buckets: readonly B[];
}

export interface Series<B = Bucket> {
  readonly label: string;
  /** The name of a colour token. */
  readonly color: "success" | "danger" | "neutral" | "active" | "accent" | "warning";
  /** Null leaves a gap. */
  valueOf(bucket: B): number | null;
}

export interface ChartSpec<T extends Timeline = Timeline> {
  readonly title: string;
  /** `bars` are stacked, with the first series at the bottom. */
  readonly shape: "bars" | "area" | "lines";
  readonly unit: keyof typeof formats;
  readonly series: readonly Series<T["buckets"][number]>[];
  /** Shown if every value is zero or null. */
  readonly empty: string;
  caption(stats: T): string;
  /** The text alternative. */
  summary(stats: T): string;
}

export const throughput: ChartSpec<StatsView> = {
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

export const queueLength: ChartSpec<StatsView> = {
  title: "Queue length",
  shape: "area",
  unit: "tasks",
  series: [{ label: "Queued", color: "accent", valueOf: ({ queued }) => queued }],
  empty: "No backlog in this period",
  caption: ({ bucketSeconds }) => `Tasks due but not started, every ${bucketName(bucketSeconds)}`,
  summary: ({ total, buckets }) =>
    `${counted(total.queued, "task")} queued now, and at most ${count(Math.max(...buckets.map(({ queued }) => queued)))}.`,
};

export const waitingTime: ChartSpec<StatsView> = {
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

const formats = {
  tasks: count,
  seconds: duration,
  cores: coresText,
  hours: (value: number) => count(Number(value.toFixed(2))),
  bytes: bytesText,
  percent: (value: number) => `${Math.round(value)}%`,
};

export function formatValue({ unit }: Pick<ChartSpec, "unit">, value: number | null): string {
  if (value === null) return "–";
  return formats[unit](value);
}

export function isEmpty({ series }: ChartSpec, { buckets }: Timeline): boolean {
  return series.every((each) => buckets.every((bucket) => !each.valueOf(bucket)));
}

/**
 * The middle of each bucket in Unix seconds, and then the series in reverse order. That is the
 * order of drawing, in which each bar covers the lower part of the taller one behind it.
 */
export function columnsOf({ shape, series }: ChartSpec, { buckets, bucketSeconds }: Timeline) {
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
const withSeconds = new Intl.DateTimeFormat(undefined, { ...time, second: "2-digit" });
const date = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" });
const utcDate = new Intl.DateTimeFormat(undefined, {
  month: "short",
  day: "numeric",
  timeZone: "UTC",
});

export function formatTick({ range }: Timeline, seconds: number, stepSeconds: number): string {
  if (range === "days") return utcDate.format(seconds * 1_000);
  if (range === "all") return tickFormat(stepSeconds).format(seconds * 1_000);
  return (range === "week" ? day : clockTime).format(seconds * 1_000);
}

function tickFormat(stepSeconds: number): Intl.DateTimeFormat {
  if (stepSeconds < 60) return withSeconds;
  if (stepSeconds < 6 * 3_600) return clockTime;
  return stepSeconds < 86_400 ? dayAndTime : date;
}

export function formatPeriod({ range, bucketSeconds }: Timeline, { at }: Bucket): string {
  if (range === "days") return at;
  const from = Date.parse(at);
  if (range === "all") return `${date.format(from)}, ${withSeconds.format(from)}`;
  const start = (range === "hour" ? clockTime : dayAndTime).format(from);
  return `${start} – ${clockTime.format(from + bucketSeconds * 1_000)}`;
}
