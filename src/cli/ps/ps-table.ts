import type { NodeView } from "../../core/membership/node-view.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Filter } from "../flags/filter.ts";
import { colourOf } from "../present/colour.ts";
import { countText } from "../present/count.ts";
import { shortIds } from "../present/short-id.ts";
import { renderTable, type ListScreen } from "../present/table.ts";
import { taskDetail } from "../present/task-detail.ts";
import { age, ranFor } from "../present/times.ts";

const headings = ["ID", "TYPE", "STATE", "NODE", "AGE", "RAN", ""];

/** The `blanket ps` table and its summary line. */
export function renderPsTable(
  tasks: readonly TaskView[],
  nodes: readonly NodeView[],
  options: { readonly filter: Filter; readonly all: boolean },
  screen: ListScreen,
): string {
  const isRecent = !options.all && options.filter.states === undefined;
  const parts = [sumTasks(tasks, isRecent, screen.now), sumSlots(nodes)];
  if (tasks.length === options.filter.limit) parts.push(cutOff(options.filter.limit));
  return `${renderTaskRows(tasks, screen)}${parts.filter((part) => part !== "").join(" · ")}\n`;
}

/** Returns "" if there are no tasks. */
export function renderTaskRows(tasks: readonly TaskView[], screen: ListScreen): string {
  if (tasks.length === 0) return "";
  const { now, isWide = false } = screen;
  const short = shortIds(tasks.map(({ id }) => id));
  const rows = tasks.map((task) => [
    isWide ? task.id : short(task.id),
    task.type,
    { text: task.state, colour: colourOf(task.state) },
    task.node ?? "-",
    age(task.createdAt, now),
    ranFor(task, now),
    taskDetail(task, now),
  ]);
  return renderTable(headings, rows, screen);
}

function cutOff(limit: number): string {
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
  const ended = tasks.filter(({ state }) => isFinal(state)).length;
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
