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

export interface Legend {
  readonly label: string;
  readonly color: (typeof colors)[number] | "neutral";
}

/** Both charts name the same owners, so that each has one colour: those with the largest share. */
function byLargestShare(owners: readonly OwnerHours[]): readonly OwnerHours[] {
  const totalOf = (measure: Measure) => owners.reduce((sum, each) => sum + each[measure], 0) || 1;
  const cpuTotal = totalOf("cpuHours");
  const gpuTotal = totalOf("gpuHours");
  const shareOf = (each: Hours) => Math.max(each.cpuHours / cpuTotal, each.gpuHours / gpuTotal);
  return owners.toSorted((a, b) => shareOf(b) - shareOf(a));
}

/** One series for each of the largest users, and one for all others. */
export function hoursData(owners: readonly OwnerHours[], measure: Measure, firstDay: string) {
  const sum = (all: readonly Hours[] = []) => all.reduce((total, each) => total + each[measure], 0);
  const byColor = Map.groupBy(
    byLargestShare(owners),
    (_owner, rank): Legend["color"] => colors[rank] ?? "neutral",
  );
  const series = [...byColor]
    .map(([color, all]) => ({ color, users: all.filter((each) => each[measure] > 0) }))
    .filter(({ users }) => users.length > 0)
    .toSorted(
      (a, b) =>
        Number(a.color === "neutral") - Number(b.color === "neutral") ||
        sum(b.users) - sum(a.users),
    );
  const groups = series.map(({ users }) => users);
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
  const legends = series.map(({ color, users }): Legend => ({
    color,
    label: users.length === 1 ? (users[0]?.name ?? "") : `${users.length} others`,
  }));
  return { legends, stats };
}

export function dateOf(unixMs: number): string {
  return new Date(unixMs).toISOString().slice(0, 10);
}

export function hoursSpec(measure: Measure, legends: readonly Legend[]): ChartSpec<HoursTimeline> {
  const labels = legends.map(({ label }) => label);
  return {
    title: titles[measure],
    shape: "bars",
    unit: "hours",
    series: legends.map((legend, index) => ({
      ...legend,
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
