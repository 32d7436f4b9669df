import type { RunSummary, ScheduleView } from "../../core/schedule/view.ts";
import { hasFailed, isFinal } from "../../core/task/state.ts";
import { harmless } from "../../present/harmless.ts";
import {
  conditionOf,
  dependsOnZone,
  expectedTicks,
  scheduledText,
} from "../../present/schedule.ts";
import { age, shortDuration } from "../../present/times.ts";
import { colourOf } from "../present/colour.ts";
import { renderRows, type Cell, type ListScreen } from "../present/table.ts";
import { displayWidth, fit } from "../present/width.ts";
import { ownerColumn } from "../ps/owners.ts";
import { lastRunOf } from "./describe.ts";

const headings = ["NAME", "WHEN", "STATE", "LAST", "NEXT", "RECENT", "TAKES", "TASK"];

/** On a terminal, one long title must not push every command off the screen. */
const titleColumnsMax = 32;
const lastColumnsMin = 12;

/** The order in which a narrow terminal loses columns. Names stay whole, for copying. */
const optionalHeadings = ["TAKES", "TITLE", "LAST", "WHEN", "RECENT", "OWNER", "NEXT"];

type Row = readonly (Cell | string)[];

export function renderSchedules(schedules: readonly ScheduleView[], screen: ListScreen): string {
  const owner = ownerColumn(schedules, screen);
  const hasTitles = schedules.some(({ title }) => title !== undefined);
  const width = screen.columns === undefined || screen.isWide ? Infinity : titleColumnsMax;
  const title = (text = "-") => (hasTitles ? [fit(text, width)] : []);
  const rows = schedules.map((schedule) =>
    scheduleCells(schedule, screen.now)
      .toSpliced(1, 0, ...owner(schedule.owner))
      .toSpliced(-1, 0, ...title(schedule.title)),
  );
  const shown = headings.toSpliced(1, 0, ...owner("OWNER")).toSpliced(-1, 0, ...title("TITLE"));
  const hidden = hiddenHeadings(shown, rows, screen);
  const described = hidden.includes("TITLE")
    ? rows.map((row, index) => row.toSpliced(-1, 1, schedules[index]?.title ?? row.at(-1) ?? ""))
    : rows;
  const isKept = shown.map((heading) => !hidden.includes(heading));
  const kept = [shown, ...described].map((row: Row) =>
    row.filter((_cell, column) => isKept[column]),
  );
  return renderRows(kept, screen);
}

function widthOf(cell: Cell | string = ""): number {
  return displayWidth(harmless(typeof cell === "string" ? cell : cell.text));
}

function hiddenHeadings(
  all: readonly string[],
  rows: readonly Row[],
  { columns, isWide }: ListScreen,
): readonly string[] {
  if (columns === undefined || isWide) return [];
  const widths = all
    .slice(0, -1)
    .map(
      (heading, column) =>
        2 + rows.reduce((most, row) => Math.max(most, widthOf(row[column])), heading.length),
    );
  let needed = widths.reduce((sum, width) => sum + width, lastColumnsMin);
  const hidden = [];
  for (const heading of optionalHeadings) {
    if (needed <= columns) break;
    hidden.push(heading);
    needed -= widths[all.indexOf(heading)] ?? 0;
  }
  return hidden;
}

export function scheduleCells(schedule: ScheduleView, now: number): readonly (Cell | string)[] {
  const { name, when, timezone, recentRuns, typicalDuration } = schedule;
  const [tick] = expectedTicks(schedule);
  const untilMs = Math.ceil((Date.parse(tick ?? "") - now) / 1_000) * 1_000;
  return [
    name,
    dependsOnZone(schedule) ? `${when} (${timezone})` : when,
    stateCell(schedule),
    lastCell(lastRunOf(schedule), now),
    tick === undefined ? "-" : `in ${shortDuration(untilMs)}`,
    recentRuns.map(markOf).toReversed().join("") || "-",
    typicalDuration === null ? "-" : shortDuration(typicalDuration * 1_000),
    scheduledText(schedule),
  ];
}

function stateCell(schedule: ScheduleView): Cell {
  const { state } = schedule;
  const condition = conditionOf(schedule);
  if (condition === "stuck" || condition === "failing")
    return { text: `${state},${condition}`, colour: "red" };
  if (schedule.cause === "file-gone") return { text: `${state},file-gone`, colour: "yellow" };
  return { text: state, colour: state === "PAUSED" || state === "HELD" ? "yellow" : undefined };
}

function lastCell(run: RunSummary | undefined, now: number): Cell {
  if (run === undefined) return { text: "-" };
  const { state, finishedAt } = run;
  const text = finishedAt === null ? state : `${state} ${age(finishedAt, now)} ago`;
  return { text, colour: colourOf(state) };
}

function markOf({ state }: RunSummary): string {
  if (state === "SUCCESS") return "✓";
  if (hasFailed(state)) return "✗";
  return isFinal(state) ? "o" : ">";
}
