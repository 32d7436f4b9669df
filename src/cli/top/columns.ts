import { bytesText } from "../../core/bytes.ts";
import type { StepView } from "../../core/group/view.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { quantityText } from "../../core/resources/resources.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { totalGpuUse, type UsageView } from "../../core/task/usage-view.ts";
import { allSlots } from "../../present/node-limits.ts";
import { age, ranFor, shortDuration } from "../../present/times.ts";
import {
  cardsOf,
  cpuPercent,
  isNearLimit,
  isPeakMeasured,
  liveUsageOf,
} from "../../present/usage.ts";
import { stepDetail } from "../groups/steps.ts";
import { colourOf } from "../present/colour.ts";
import { nodeColour, nodeState } from "../present/lists.ts";
import { reservedText } from "../present/node-resources.ts";
import { shortId } from "../present/short-id.ts";
import { taskDetail } from "../present/task-detail.ts";
import { fit } from "../present/width.ts";
import { rowName } from "../ps/ps-table.ts";
import { scheduleCells } from "../schedule/render-list.ts";
import type { Place, Row } from "./state.ts";
import { span, styles, type Line, type Span } from "./styled.ts";

export interface Column {
  readonly title: string;
  /** A minimum keeps the table from shifting as its values change. */
  readonly min?: number;
  readonly max?: number;
  /** A narrower terminal does not show this column. */
  readonly from?: number;
  /** This column shrinks to make the table fit. */
  readonly isName?: true;
  /** This last column claims only its minimum, and takes whatever is left. */
  readonly isRest?: true;
}

const taskColumns: readonly Column[] = [
  { title: "ID", from: 44 },
  { title: "NAME", min: 20, max: 48, isName: true },
  { title: "STATE", min: 8 },
  { title: "NODE", min: 7, max: 16, from: 60 },
  { title: "AGE", min: 4, from: 52 },
  { title: "RAN", min: 4, from: 60 },
  { title: "CPU", min: 4, from: 94 },
  { title: "MEMORY", min: 6, from: 94 },
  { title: "DETAIL", min: 16, from: 72, isRest: true },
];

const nodeColumns: readonly Column[] = [
  { title: "NAME", min: 10, max: 32, isName: true },
  { title: "STATE" },
  { title: "BUSY SLOTS", from: 40 },
  { title: "RESERVED", max: 36, from: 116 },
  { title: "LOAD", min: 5, from: 56 },
  { title: "FREE DISK", from: 72 },
  { title: "SEEN", from: 64 },
  { title: "VERSION", from: 100 },
  { title: "TAGS", from: 80, isRest: true },
];

/** In the order of `scheduleCells`. */
const scheduleColumns: readonly Column[] = [
  { title: "NAME", min: 10, max: 32, isName: true },
  { title: "WHEN", max: 20, from: 64 },
  { title: "STATE" },
  { title: "LAST", min: 16, from: 100 },
  { title: "NEXT", min: 7, from: 36 },
  { title: "RECENT", min: 10, from: 48 },
  { title: "TAKES", from: 110 },
  { title: "TASK", from: 80, isRest: true },
];

const stepColumns: readonly Column[] = [
  { title: "STEP", min: 12, max: 32, isName: true },
  { title: "STATE", min: 8 },
  { title: "NODE", min: 7, max: 16, from: 48 },
  { title: "RAN", min: 4, from: 36 },
  { title: "TASK", min: 8, from: 72 },
  { title: "DETAIL", min: 16, from: 60, isRest: true },
];

/** Only in a list with several owners. */
export const ownerColumn: Column = { title: "OWNER", max: 12, from: 80 };

/** Only in a list in which a running task has a card. */
export const gpuColumn: Column = { title: "GPU", min: 13, max: 28, from: 72 };

/** `0,1 87% 4.2 GB`: the cards, their average load and the task's memory on them. */
export function gpuCell(row: Row, usage: UsageView | undefined): Line | undefined {
  const cards = row.kind === "task" && row.task.state === "RUNNING" ? cardsOf(row.task, usage) : [];
  if (cards.length === 0) return undefined;
  const { gpuLoad, gpuMemoryBytes } = totalGpuUse(cards);
  const cell = [span(fit(cards.map(({ id }) => id).join(), gpuIdsColumnsMax), styles.dim)];
  if (gpuLoad !== null) cell.push(span(` ${Math.round(gpuLoad)}%`));
  if (gpuMemoryBytes !== null) cell.push(span(` ${bytesText(gpuMemoryBytes)}`));
  if (cards.some(({ idleMs }) => idleMs !== undefined)) cell.push(span(" idle", styles.yellow));
  return cell;
}

/** An id can be a UUID. */
const gpuIdsColumnsMax = 9;

export function columnsOf({ kind }: Place): readonly Column[] {
  if (kind === "nodes") return nodeColumns;
  if (kind === "schedules") return scheduleColumns;
  return kind === "steps" ? stepColumns : taskColumns;
}

export function cellsOf(row: Row, now: number, usage?: UsageView): readonly Line[] {
  return rawCells(row, now, usage).map((cell) => (typeof cell === "string" ? [span(cell)] : cell));
}

type Cells = readonly (Line | string)[];

function rawCells(row: Row, now: number, usage?: UsageView): Cells {
  switch (row.kind) {
    case "task":
      return taskCells(row.task, now, usage);
    case "node":
      return nodeCells(row.node, now);
    case "schedule":
      return colouredScheduleCells(row.schedule, now);
    case "step":
      return stepCells(row.step, now);
    case "more":
      return [];
  }
}

export function stateSpan(state: TaskState): Span {
  return span(state, styles[colourOf(state) ?? (isFinal(state) ? "dim" : "plain")]);
}

const meterColumns = 10;

export function meter(used: number, total: number): Line {
  const filled = total > 0 && used > 0 ? Math.ceil(Math.min(used / total, 1) * meterColumns) : 0;
  return [
    span("█".repeat(filled), styles.green),
    span("░".repeat(meterColumns - filled), styles.dim),
  ];
}

function taskCells(task: TaskView, now: number, usage?: UsageView): Cells {
  const member = [task.step, task.item ?? task.index].filter((part) => part !== null).join(" ");
  return [
    [span(shortId(task.id), styles.dim)],
    member === "" ? rowName(task) : [span(`${member} `), span(rowName(task), styles.dim)],
    [stateSpan(task.state)],
    task.node ?? "-",
    age(task.createdAt, now),
    ranFor(task, now),
    ...usageCells(task, usage),
    taskDetail(task, now),
  ];
}

/** The current values of a running task, and the CPU time and peak of an ended one. */
function usageCells(task: TaskView, readings: UsageView | undefined): Cells {
  const { usage } = task;
  const { memory } = task.resources;
  const live = liveUsageOf(task, readings?.tasks);
  if (live === undefined) {
    const texts = usage
      ? [shortDuration(usage.cpuMs), isPeakMeasured(usage) ? bytesText(usage.memoryBytesPeak) : "-"]
      : ["-", "-"];
    return texts.map((text) => [span(text, styles.dim)]);
  }
  const style = styles[isNearLimit(live.memoryBytes, memory) ? "yellow" : "plain"];
  const limit =
    memory === undefined ? [] : [span(`/${quantityText("memory", memory)}`, styles.dim)];
  return [cpuPercent(live.cpus), [span(bytesText(live.memoryBytes), style), ...limit]];
}

function nodeCells(node: NodeView, now: number): Cells {
  const { total, free } = allSlots(node);
  const isAlive = node.state === "alive";
  const aliveColour = node.cordoned || node.fences ? "yellow" : "green";
  return [
    node.name,
    [span(nodeState(node), styles[isAlive ? aliveColour : (nodeColour(node) ?? "plain")])],
    isAlive ? [...meter(total - free, total), span(` ${total - free}/${total}`)] : "-",
    isAlive ? reservedText(node) : "-",
    node.load[0]?.toFixed(2) ?? "-",
    bytesText(node.disk.freeBytes),
    node.evidence === "self" ? "self" : age(node.lastSeenAt, now),
    node.version,
    node.tags.join(","),
  ];
}

const markStyles: Readonly<Record<string, Span["style"]>> = { "✓": styles.green, "✗": styles.red };

function colouredScheduleCells(schedule: ScheduleView, now: number): Cells {
  return scheduleCells(schedule, now).map((cell, column) => {
    if (typeof cell !== "string") return [span(cell.text, styles[cell.colour ?? "plain"])];
    if (scheduleColumns[column]?.title !== "RECENT") return cell;
    return cell.split("").map((mark) => span(mark, markStyles[mark]));
  });
}

function stepCells(step: StepView, now: number): Cells {
  return [
    step.name,
    [stateSpan(step.state)],
    step.node ?? "-",
    ranFor(step, now),
    [span(step.task === null ? "-" : shortId(step.task), styles.dim)],
    stepDetail(step, undefined),
  ];
}
