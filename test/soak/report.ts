import { renderTable } from "../../src/cli/present/table.ts";
import type { HeapUse } from "./heap.ts";
import type { Counts } from "./ledger.ts";
import { warmUpMs } from "./steady-state.ts";
import { heapSlope, type Vitals } from "./vitals.ts";

export interface Report {
  /** Each node's samples since its last start, by name. */
  readonly samples: ReadonlyMap<string, readonly Vitals[]>;
  readonly counts: Counts;
}

const warmUpHours = warmUpMs / 3_600_000;
/** A shorter series is too noisy for a slope per hour. A run of two hours gives about 0.9. */
const judgedHoursMin = 0.8;
/** Megabytes per hour. Code has its own limit, because V8 goes on optimizing for hours. */
const slopeMax = { data: 1, code: 2 };

const problemsShownMax = 20;

export function renderProgress({ samples, counts: { tasks, problems } }: Report): string {
  const heaps = [...samples.values()].map((all) => all.at(-1)?.heapMb.toFixed(1));
  const work = `${tasks.accepted} tasks accepted, ${tasks.open} open, ${problems.length} problems`;
  return `${work}; heaps ${heaps.join(" ")} MB`;
}

export function renderReport({ samples, counts }: Report): string {
  const rows = [...samples].map(([name, all]) => [
    name,
    hoursOf(all).toFixed(2),
    all.at(-1)?.heapMb.toFixed(1) ?? "-",
    slopeText(heapSlope(all, "heapMb")),
    slopeText(heapSlope(all, "codeMb")),
    slopeText(steadySlope(all)),
    slopeText(steadySlope(all, "codeMb")),
    all.at(-1)?.rssMb.toFixed(0) ?? "-",
    `${all.at(0)?.files ?? "-"} to ${all.at(-1)?.files ?? "-"}`,
  ]);
  const slopes = ["MB/H", "OF IT CODE", "MB/H WARM", "OF IT CODE"];
  const heads = ["NODE", "HOURS", "HEAP MB", ...slopes, "RSS MB", "FILES"];
  const isJudged = [...samples.values()].some((all) => steadySlope(all) !== undefined);
  return [
    "",
    renderTable(heads, rows, { columns: undefined, colour: false }),
    ...countLines(counts),
    `${counts.problems.length} problems`,
    ...counts.problems.slice(0, problemsShownMax),
    ...(isJudged ? [] : ["The heap was not judged: that needs a run of two hours."]),
  ].join("\n");
}

function countLines({
  tasks,
  groups,
  data,
  schedules,
  started,
  repeated,
}: Counts): readonly string[] {
  return [
    `tasks: ${tasks.accepted} accepted, ${tasks.refused} not accepted, ${tasks.lost.length} lost`,
    ...groups.map(
      ({ kind, accepted, refused, succeeded }) =>
        `${kind}s: ${accepted} accepted, ${refused} not accepted, ${succeeded} succeeded`,
    ),
    `data set: ${data.accepted} versions put, ${data.removed} removed, ${data.refused} calls failed`,
    ...schedules.flatMap(({ name, due, succeeded, skipped }) => [
      `schedule ${name}: ${due} ticks, ${succeeded} succeeded, ${skipped.length} skipped`,
      ...[...Map.groupBy(skipped, (reason) => reason)].map(
        ([reason, all]) => `  ${all.length} skipped: ${reason}`,
      ),
    ]),
    `start log: ${started} items, steps and ticks, ${repeated.length} started more than once`,
  ];
}

/** One sample has no slope. */
function slopeText(slope: number | undefined): string {
  return slope === undefined || Number.isNaN(slope) ? "-" : slope.toFixed(2);
}

export function isBroken({ samples, counts }: Report): boolean {
  return counts.problems.length > 0 || [...samples.values()].some(isGrowing);
}

function isGrowing(all: readonly Vitals[]): boolean {
  const [heap = 0, code = 0] = [steadySlope(all), steadySlope(all, "codeMb")];
  return heap - code >= slopeMax.data || code >= slopeMax.code;
}

/** Megabytes per hour after the warm-up. Undefined if the node has not run long enough. */
function steadySlope(all: readonly Vitals[], part: keyof HeapUse = "heapMb"): number | undefined {
  const warmAt = (all.at(0)?.hours ?? 0) + warmUpHours;
  const warm = all.filter(({ hours }) => hours >= warmAt);
  return hoursOf(warm) >= judgedHoursMin ? heapSlope(warm, part) : undefined;
}

function hoursOf(samples: readonly Vitals[]): number {
  return (samples.at(-1)?.hours ?? 0) - (samples.at(0)?.hours ?? 0);
}
