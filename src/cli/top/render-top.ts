import type { NodeView } from "../../core/membership/node-view.ts";
import { countText } from "../../present/count.ts";
import { freeSlotsText } from "../../present/node-limits.ts";
import { age } from "../../present/times.ts";
import { nodeColour, nodeState } from "../present/lists.ts";
import { renderTable, type Screen } from "../present/table.ts";
import { fit } from "../present/width.ts";
import { renderTaskRows, sumSlots } from "../ps/ps-table.ts";
import type { Cluster } from "./snapshot.ts";

/** Maximum share of the screen for nodes. Tasks get the rest, since they change more often. */
const nodesShare = 1 / 3;

/** Renders a summary, the nodes and the tasks in at most `rows` lines. */
export function renderTop(
  { nodes, groups }: Cluster,
  { rows, ...screen }: Screen & { readonly rows: number; readonly now: number },
): readonly string[] {
  const counts = groups.flatMap(({ word, count }) =>
    count === 0 ? [] : [`${countText(count)} ${word}`],
  );
  const sum = `${counts.join(", ") || "no running or waiting tasks"} · ${sumSlots(nodes)}`;
  const nodeLines = cut(linesOf(renderTopNodes(nodes, screen)), Math.floor(rows * nodesShare));
  const above = [fit(sum, screen.columns ?? Infinity), "", ...nodeLines, ""];
  const tasks = groups.flatMap((group) => group.tasks);
  const hidden = groups.reduce((total, { count }) => total + count, 0) - tasks.length;
  const taskLines = linesOf(renderTaskRows(tasks, screen));
  return [...above, ...cut(taskLines, rows - above.length, hidden)].slice(0, Math.max(rows, 1));
}

function renderTopNodes(
  nodes: readonly NodeView[],
  screen: Screen & { readonly now: number },
): string {
  const rows = nodes.map((node) => [
    node.name,
    { text: nodeState(node), colour: nodeColour(node) },
    freeSlotsText(node),
    node.load.map((average) => average.toFixed(2)).join(" "),
    age(node.lastSeenAt, screen.now),
  ]);
  return renderTable(["NODE", "STATE", "FREE SLOTS", "LOAD", "SEEN"], rows, screen);
}

function linesOf(table: string): readonly string[] {
  return table === "" ? [] : table.trimEnd().split("\n");
}

/** Truncates to `linesMax` lines, the last of which counts the omitted ones. */
function cut(lines: readonly string[], linesMax: number, hidden = 0): readonly string[] {
  if (lines.length <= linesMax && hidden === 0) return lines;
  const shown = lines.slice(0, Math.max(linesMax - 1, 0));
  return [...shown, `and ${countText(lines.length - shown.length + hidden)} more`];
}
