import { dayMs } from "../../../core/hours/sheet.ts";
import type { Hours, OwnerHours } from "../../../core/hours/view.ts";
import type { ChartSpec, Timeline } from "./chart-data.ts";

export type Measure = keyof Hours;

export interface HoursTimeline extends Timeline<{
  readonly at: string;
  readonly hours: readonly number[];
}> {
  /** In the order of the series, like `hours`. */
  readonly totals: readonly number[];
}

const titles = { cpuHours: "CPU hours", gpuHours: "GPU hours" };
const colors = ["accent", "success", "warning", "active", "danger"] as const;

/** One series for each of the largest users, and one for all others. */
export function hoursData(owners: readonly OwnerHours[], measure: Measure, firstDay: string) {
  const users = owners
    .filter((each) => each[measure] > 0)
    .toSorted((a, b) => b[measure] - a[measure]);
  const groups = users.slice(0, colors.length).map((owner) => [owner]);
  if (users.length > colors.length) groups.push(users.slice(colors.length));
  const sum = (all: readonly Hours[] = []) => all.reduce((total, each) => total + each[measure], 0);
  const byDay = groups.map((group) =>
    Map.groupBy(
      group.flatMap(({ days }) => days),
      ({ day }) => day,
    ),
  );
  const from = Date.parse(firstDay);
  const buckets = Array.from(
    { length: Math.floor((Date.now() - from) / dayMs) + 1 },
    (_, index) => {
      const at = dateOf(from + index * dayMs);
      return { at, hours: byDay.map((days) => sum(days.get(at))) };
    },
  );
  const stats: HoursTimeline = {
    range: "days",
    bucketSeconds: dayMs / 1_000,
    buckets,
    totals: groups.map(sum),
  };
  const labels = groups.map((group) =>
    group.length === 1 ? (group[0]?.name ?? "") : `${group.length} others`,
  );
  return { labels, stats };
}

export function dateOf(unixMs: number): string {
  return new Date(unixMs).toISOString().slice(0, 10);
}

export function hoursSpec(measure: Measure, labels: readonly string[]): ChartSpec<HoursTimeline> {
  return {
    title: titles[measure],
    shape: "bars",
    unit: "hours",
    series: labels.map((label, index) => ({
      label,
      color: colors[index] ?? "neutral",
      valueOf: ({ hours }) => hours[index] ?? 0,
    })),
    empty: "Nothing ran in this period",
    caption({ totals }) {
      const total = totals.reduce((sum, each) => sum + each, 0).toFixed(2);
      return `Per day in UTC, ${total} in total${labels.length === 1 ? ` for ${labels[0]}` : ""}`;
    },
    summary: ({ totals }) =>
      labels.map((label, index) => `${label}: ${totals[index]?.toFixed(2)}.`).join(" "),
  };
}
