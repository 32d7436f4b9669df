import { renderTable } from "../../src/cli/present/table.ts";
import type { Counts } from "./ledger.ts";
import { heapSlope, type Vitals } from "./vitals.ts";

export interface Report {
  /** Of each node by its name, since it was last started. */
  readonly samples: ReadonlyMap<string, readonly Vitals[]>;
  readonly counts: Counts;
}

/**
 * A node is in its steady state once each task that it began with has made way for a new one.
 * Until then V8 enlarges the hash tables that are deleted from, and compiles.
 */
const warmUpHours = 1;
/** Less of it says nothing of an hour. */
const judgedHoursMin = 0.9;
const slopeMbMax = 1;

export function renderProgress({ samples, counts: { accepted, open, lost } }: Report): string {
  const heaps = [...samples.values()].map((all) => all.at(-1)?.heapMb.toFixed(1));
  return `${accepted} accepted, ${open} open, ${lost.length} lost; heaps ${heaps.join(" ")} MB`;
}

export function renderReport({ samples, counts: { accepted, refused, lost } }: Report): string {
  const rows = [...samples].map(([name, all]) => [
    name,
    hoursOf(all).toFixed(2),
    all.at(-1)?.heapMb.toFixed(1) ?? "-",
    slopeText(heapSlope(all, "heapMb")),
    slopeText(heapSlope(all, "codeMb")),
    slopeText(steadySlope(all)),
    all.at(-1)?.rssMb.toFixed(0) ?? "-",
    `${all.at(0)?.files ?? "-"} to ${all.at(-1)?.files ?? "-"}`,
  ]);
  const heads = ["NODE", "HOURS", "HEAP MB", "MB/H", "OF IT CODE", "MB/H WARM", "RSS MB", "FILES"];
  const isJudged = [...samples.values()].some((all) => steadySlope(all) !== undefined);
  return [
    "",
    renderTable(heads, rows, { columns: undefined, colour: false }),
    `${accepted} tasks accepted, ${refused} not, ${lost.length} lost`,
    ...lost.slice(0, 20),
    ...(isJudged ? [] : ["Too short a run to judge the heap by: that takes two hours."]),
  ].join("\n");
}

/** One sample has no slope. */
function slopeText(slope: number | undefined): string {
  return slope === undefined || Number.isNaN(slope) ? "-" : slope.toFixed(2);
}

export function isBroken({ samples, counts }: Report): boolean {
  const slopes = [...samples.values()].flatMap((all) => steadySlope(all) ?? []);
  return counts.lost.length > 0 || slopes.some((slope) => slope >= slopeMbMax);
}

/** Megabytes an hour after the warm-up, of a node that has lived long enough to tell. */
function steadySlope(all: readonly Vitals[]): number | undefined {
  const warmAt = (all.at(0)?.hours ?? 0) + warmUpHours;
  const warm = all.filter(({ hours }) => hours >= warmAt);
  return hoursOf(warm) >= judgedHoursMin ? heapSlope(warm, "heapMb") : undefined;
}

function hoursOf(samples: readonly Vitals[]): number {
  return (samples.at(-1)?.hours ?? 0) - (samples.at(0)?.hours ?? 0);
}
