import type { Client } from "../../client/client.ts";
import type { TaskQuery } from "../../client/task-query.ts";
import { bytesText } from "../../core/bytes.ts";
import { buildName } from "../../core/membership/build.ts";
import { describeFence } from "../../core/membership/health.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { UsageView } from "../../core/task/usage-view.ts";
import { driverProblems, driversText } from "../../present/drivers.ts";
import { addedText } from "../../present/installation.ts";
import { autoSlotsText, enforcementText } from "../../present/node-limits.ts";
import { nodeState } from "../present/lists.ts";
import { reservedText } from "../present/node-resources.ts";
import { renderTask } from "../present/show-task.ts";
import { renderRows } from "../present/table.ts";
import { renderWhy } from "../present/why.ts";
import { renderSchedule } from "../schedule/render-schedule.ts";
import { failedStates, taskRow, type TaskLoader } from "./load-tasks.ts";
import { styledLines } from "./log-buffer.ts";
import type { Content, Overview, Page, Row } from "./state.ts";

/** Lines are wrapped, and colours removed if need be, when they are drawn. */
const screen = () => ({ columns: undefined, colour: true, isTerminal: true, now: Date.now() });

export async function loadOverview(client: Client): Promise<Overview> {
  const count = (states: TaskQuery["states"]) => client.countTasks({ states });
  const [nodes, running, held, waiting, blocked, failed] = await Promise.all([
    client.nodes(),
    count(["RUNNING", "CLAIMED"]),
    count(["HELD"]),
    count(["WAITING"]),
    count(["BLOCKED"]),
    count(failedStates),
  ]);
  return { nodes, counts: { running, held, waiting, blocked, failed } };
}

export async function loadPage(
  client: Client,
  loadTasks: TaskLoader,
  page: Page,
  { nodes, usage }: { readonly nodes: readonly NodeView[]; readonly usage: UsageView | undefined },
): Promise<Content> {
  const { place } = page;
  const list = async (query: TaskQuery, subject?: Row): Promise<Content> => ({
    subject,
    rows: await loadTasks(page, query),
    search: page.filter,
  });
  const nodeNamed = (name: string) => nodes.find((node) => node.name === name);
  switch (place.kind) {
    case "tasks":
      return list({});
    case "nodes":
      return { rows: nodes.map(nodeRow) };
    case "schedules":
      return { rows: (await client.schedules()).map(scheduleRow) };
    case "members": {
      const query = { parent: place.id, step: place.step, retried: false };
      return list(query, taskRow(await client.task(place.id)));
    }
    case "node-tasks":
      return list({ node: place.id, members: true }, nodeDetails(nodeNamed(place.id)).subject);
    case "runs":
      return list({ schedule: place.id }, scheduleRow(await client.schedule(place.id)));
    case "steps": {
      const [run, steps] = await Promise.all([client.task(place.id), client.steps(place.id)]);
      const rows = steps.map((step): Row => ({ kind: "step", key: step.name, step, run: run.id }));
      return { subject: taskRow(run), rows };
    }
    case "log":
    case "task-details": {
      const task = await client.task(place.id);
      const details = place.kind === "log" ? "" : `${renderTask(task, screen(), usage)}\n`;
      const text = `${details}${await whyText(client, task)}`.trimEnd();
      return { subject: taskRow(task), text: styledLines(text) };
    }
    case "node-details":
      return nodeDetails(nodeNamed(place.id));
    case "schedule-details": {
      const schedule = await client.schedule(place.id);
      const text = styledLines(renderSchedule(schedule, screen()));
      return { subject: scheduleRow(schedule), text };
    }
  }
}

function nodeRow(node: NodeView): Row {
  return { kind: "node", key: node.id, node };
}

function scheduleRow(schedule: ScheduleView): Row {
  return { kind: "schedule", key: schedule.name, schedule };
}

async function whyText(client: Client, { id, state }: TaskView): Promise<string> {
  if (isFinal(state) || state === "RUNNING" || state === "CLAIMED") return "";
  return renderWhy(await client.why(id), screen());
}

function nodeDetails(node: NodeView | undefined): Content {
  if (node === undefined) return { text: styledLines("The node has been removed.") };
  const { disk, rttMs, keeperProblem, fences = [], autoSlots, enforcement } = node;
  const facts = [
    ["name", node.name],
    ["id", node.id],
    ["state", `${nodeState(node)} (${node.evidence})`],
    ...(keeperProblem ? [["problem", keeperProblem]] : []),
    ...(node.drivers ? [["drivers", driversText(node)]] : []),
    ...driverProblems(node).map((problem) => ["problem", `it ${problem}`]),
    ...fences.map((fence) => ["fence", `it ${describeFence(fence)}`]),
    ["reserved", reservedText(node)],
    ...(enforcement ? [["limits", enforcementText(enforcement)]] : []),
    ...(autoSlots ? [["auto slots", autoSlotsText(autoSlots)]] : []),
    ["last seen", node.lastSeenAt],
    ["version", buildName(node)],
    ["added", addedText(node) || "-"],
    ["load", node.load.map((average) => average.toFixed(2)).join(" ")],
    ["free disk", `${bytesText(disk.freeBytes)} of ${bytesText(disk.totalBytes)}`],
    ["round trip", rttMs === null ? "-" : `${rttMs.toFixed(1)}ms`],
    ["lag", `${node.lag}s`],
    ["addresses", node.addresses.join(", ") || "-"],
    ["tags", node.tags.join(", ") || "-"],
    ["task types", Object.keys(node.types).join(", ") || "-"],
  ];
  return { subject: nodeRow(node), text: styledLines(renderRows(facts, screen())) };
}
