import type { AttemptUsageView, UsagePointView } from "../../../../core/task/usage-view.ts";
import { type ChartSpec, formatValue, type Timeline } from "../../overview/chart-data.ts";

type Figure = Exclude<keyof UsagePointView, "at" | "durationMs">;

export interface Sample extends Pick<UsagePointView, "at" | Figure> {
  readonly note: string;
}

type Spec = ChartSpec<Timeline<Sample>>;

/** A longer time without samples, as when the daemon was stopped, breaks the line. */
const gapMs = 2_000;
const unmeasured = { cpus: null, memoryBytes: null, gpuLoad: null, gpuMemoryBytes: null };

/** The attempts on one time axis, with a gap between them. */
export function timelineOf(attempts: readonly AttemptUsageView[]): Timeline<Sample> {
  // The clocks of their nodes may differ.
  const samples = attempts
    .flatMap(({ attempt, node, points }) =>
      points.map((point) => ({ ...point, attempt, note: `attempt ${attempt} on ${node}` })),
    )
    .toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at));
  const buckets = samples.flatMap((sample, index): Sample[] => {
    const before = samples[index - 1] ?? sample;
    const sinceMs = Date.parse(sample.at) - Date.parse(before.at);
    if (before.attempt === sample.attempt && sinceMs <= sample.durationMs + gapMs) return [sample];
    const at = new Date(Date.parse(before.at) + sinceMs / 2).toISOString();
    return [{ at, note: "not measured", ...unmeasured }, sample];
  });
  return { range: "all", bucketSeconds: 0, buckets };
}

function chartOf(figure: Figure, title: string, unit: Spec["unit"], caption: string): Spec {
  function highest({ buckets }: Timeline<Sample>): string {
    return formatValue({ unit }, Math.max(...buckets.map((sample) => sample[figure] ?? 0)));
  }
  const color = unit === "bytes" ? "accent" : "active";
  return {
    title,
    unit,
    shape: "area",
    series: [{ label: title, color, valueOf: (sample) => sample[figure] }],
    empty: "None used",
    caption: (timeline) => `${caption}, at most ${highest(timeline)}`,
    summary: (timeline) => `At most ${highest(timeline)}.`,
  };
}

const charts = [
  chartOf("cpus", "CPU", "cores", "Cores in use"),
  chartOf("memoryBytes", "Memory", "bytes", "Of all processes"),
  chartOf("gpuLoad", "GPU load", "percent", "Average of the task's cards"),
  chartOf("gpuMemoryBytes", "GPU memory", "bytes", "On all of the task's cards"),
];

/** Only the charts of figures that were measured. */
export function chartsOf({ buckets }: Timeline<Sample>): readonly Spec[] {
  return charts.filter(({ series: [line] }) =>
    buckets.some((each) => line?.valueOf(each) !== null),
  );
}
