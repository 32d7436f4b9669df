import type { RunSummary, ScheduleView } from "../../core/schedule/view.ts";
import { hasFailed, isFinal } from "../../core/task/state.ts";
import { dependsOnZone, expectedTicks, scheduledText } from "../../present/schedule.ts";
import { age, shortDuration } from "../../present/times.ts";
import { colourOf } from "../present/colour.ts";
import { renderTable, type Cell, type ListScreen } from "../present/table.ts";
import { ownerColumn } from "../ps/owners.ts";
import { lastRunOf } from "./describe.ts";

const headings = ["NAME", "WHEN", "STATE", "LAST", "NEXT", "RECENT", "TAKES", "TASK"];

export function renderSchedules(schedules: readonly ScheduleView[], screen: ListScreen): string {
  const owner = ownerColumn(schedules, screen);
  const rows = schedules.map((schedule) =>
    scheduleCells(schedule, screen.now).toSpliced(1, 0, ...owner(schedule.owner)),
  );
  return renderTable(headings.toSpliced(1, 0, ...owner("OWNER")), rows, screen);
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

function stateCell({ state, reason }: ScheduleView): Cell {
  if (state === "ACTIVE" && reason !== null) return { text: "ACTIVE,stuck", colour: "red" };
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
