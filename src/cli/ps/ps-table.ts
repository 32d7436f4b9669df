import { bytesText } from "../../core/bytes.ts";
import { limits } from "../../core/limits.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted, countText } from "../../present/count.ts";
import { taskName } from "../../present/task-name.ts";
import { age, ranFor } from "../../present/times.ts";
import type { Filter } from "../flags/filter.ts";
import { colourOf } from "../present/colour.ts";
import { fitNames } from "../present/fit-names.ts";
import { shortIds } from "../present/short-id.ts";
import { renderRows, type ListScreen } from "../present/table.ts";
import { taskDetail } from "../present/task-detail.ts";
import { displayWidth, fit } from "../present/width.ts";
import { ownerColumn } from "./owners.ts";

/** Keeps a long host name from crowding out the task's name on a terminal. */
const nodeColumnsMax = 16;

/** The `blanket ps` table and its summary. Shows the newest tasks if there are too many. */
export function renderPsTable(
  found: readonly TaskView[],
  nodes: readonly NodeView[],
  { filter, all }: { readonly filter: Filter; readonly all: boolean },
  screen: ListScreen,
): string {
  const { limit = limits.listDefault } = filter;
  const tasks = found.slice(-limit);
  const sum = sumTasks(tasks, !all, screen.now);
  const counts = found.length > limit ? [cutOff(limit), `of these, ${sum}`] : [sum];
  const parts = [...counts, sumSlots(nodes)];
  const line = parts.join(" · ");
  const fits = displayWidth(line) <= (screen.columns ?? Infinity);
  return `${renderTaskRows(tasks, screen)}${fits ? line : parts.join("\n")}\n`;
}

/** Returns "" if there are no tasks. Scripts rely on the order of the columns in a pipe. */
export function renderTaskRows(
  tasks: readonly (TaskView & { readonly sizeBytes?: number })[],
  screen: ListScreen,
): string {
  if (tasks.length === 0) return "";
  const { now, columns, isWide = false } = screen;
  const short = shortIds(tasks.map(({ id }) => id));
  const isFitted = columns !== undefined;
  const owner = ownerColumn(tasks, screen);
  const rows = tasks.map((task) => [
    isWide ? task.id : short(task.id),
    isFitted ? rowName(task) : task.type,
    ...owner(task.owner),
    { text: task.state, colour: colourOf(task.state) },
    fit(task.node ?? "-", isFitted ? nodeColumnsMax : Infinity),
    age(task.createdAt, now),
    ranFor(task, now),
    ...(task.sizeBytes === undefined ? [] : [sizeCell(task.sizeBytes, isFitted)]),
    task.foldedRuns ? `and ${counted(task.foldedRuns, "earlier run")}` : taskDetail(task, now),
    ...(isFitted ? [] : [rowName(task)]),
  ]);
  const size = tasks[0]?.sizeBytes === undefined ? [] : ["SIZE"];
  const middle = [...owner("OWNER"), "STATE", "NODE", "AGE", "RAN", ...size, ""];
  if (!isFitted) return renderRows([["ID", "TYPE", ...middle, "NAME"], ...rows], screen);
  return renderRows(fitNames([["ID", "NAME", ...middle], ...rows], columns), screen);
}

/** Scripts split piped rows at spaces. */
function sizeCell(bytes: number, isFitted: boolean): string {
  return isFitted ? bytesText(bytes) : String(bytes);
}

export function rowName(task: TaskView): string {
  const size = task.group?.kind === "array" ? ` (${countText(task.group.total)})` : "";
  return taskName(task) + size;
}

export function cutOff(limit: number): string {
  return `showing the newest ${countText(limit)} (use -l ${limit * 10} for more)`;
}

/** States counted separately in the summary. All final states count as ended. */
const openWords: Readonly<Partial<Record<TaskState, string>>> = {
  RUNNING: "running",
  CLAIMED: "starting",
  WAITING: "waiting",
  SCHEDULED: "scheduled",
  BLOCKED: "blocked",
  PAUSED: "paused",
  HELD: "held",
};

function sumTasks(tasks: readonly TaskView[], isRecent: boolean, now: number): string {
  const counts = Object.entries(openWords).flatMap(([state, word]) => {
    const those = tasks.filter((task) => task.state === state);
    const [oldest] = those;
    if (oldest === undefined) return [];
    const since = state === "WAITING" ? ` (oldest ${age(oldest.createdAt, now)})` : "";
    return [`${countText(those.length)} ${word}${since}`];
  });
  const ended = tasks
    .filter(({ state }) => isFinal(state))
    .reduce((sum, { foldedRuns = 0 }) => sum + 1 + foldedRuns, 0);
  const when = isRecent ? " in the last hour" : "";
  if (ended > 0) counts.push(`${countText(ended)} ended${when}`);
  if (counts.length > 0) return counts.join(", ");
  return isRecent
    ? "no active tasks, and none ended in the last hour (use -a to list all)"
    : "no matching tasks";
}

export function sumSlots(nodes: readonly NodeView[]): string {
  const alive = nodes.filter(({ state }) => state === "alive");
  const total = alive.reduce((sum, { slots }) => sum + slots.total, 0);
  const free = alive.reduce((sum, { slots }) => sum + slots.free, 0);
  const where = alive.length === 1 ? "1 node" : `${alive.length} nodes`;
  return `${free} of ${total} ${total === 1 ? "slot" : "slots"} free on ${where}`;
}
