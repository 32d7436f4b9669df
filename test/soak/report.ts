import { renderTable } from "../../src/cli/present/table.ts";
import type { Counts } from "./ledger.ts";
import { heapSlope, type Vitals } from "./vitals.ts";

export interface Report {
  readonly durationMs: number;
  /** Of each node that was there all the time. */
  readonly samples: ReadonlyMap<string, readonly Vitals[]>;
  readonly counts: Counts;
}

/** Caches are filled until then. */
const warmUpHours = 0.25;
/** Less of it says nothing of an hour. */
const judgedHoursMin = 0.75;
const slopeMbMax = 1;

export function renderReport(report: Report): string {
  const { accepted, refused, lost } = report.counts;
  const rows = [...report.samples].map(([name, all]) => {
    const samples = judged(report, all);
    const [first, last] = [samples.at(0), samples.at(-1)];
    return [
      name,
      last?.dataMb.toFixed(0) ?? "-",
      heapSlope(samples, "dataMb").toFixed(2),
      last?.codeMb.toFixed(0) ?? "-",
      heapSlope(samples, "codeMb").toFixed(2),
      last?.rssMb.toFixed(0) ?? "-",
      `${first?.files ?? "-"} to ${last?.files ?? "-"}`,
    ];
  });
  const screen = { columns: undefined, colour: false };
  return [
    "",
    renderTable(
      ["NODE", "DATA MB", "MB/H", "CODE MB", "MB/H", "RSS MB", "OPEN FILES"],
      rows,
      screen,
    ),
    `${accepted} tasks accepted, ${refused} not, ${lost.length} lost`,
    ...lost.slice(0, 20),
    ...(isLong(report) ? [] : ["Too short a run to judge the heap by: that takes an hour."]),
  ].join("\n");
}

export function isBroken(report: Report): boolean {
  if (report.counts.lost.length > 0) return true;
  const slopes = [...report.samples.values()].map((all) =>
    heapSlope(judged(report, all), "dataMb"),
  );
  return isLong(report) && !slopes.every((slope) => slope < slopeMbMax);
}

function isLong({ durationMs }: Report): boolean {
  return durationMs / 3_600_000 >= warmUpHours + judgedHoursMin;
}

function judged(report: Report, samples: readonly Vitals[]): readonly Vitals[] {
  return isLong(report) ? samples.filter(({ hours }) => hours >= warmUpHours) : samples;
}
