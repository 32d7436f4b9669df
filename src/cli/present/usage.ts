import type { Client } from "../../client/client.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { UsageView } from "../../core/task/usage-view.ts";
import { harmless } from "../../present/harmless.ts";
import { shortDuration } from "../../present/times.ts";
import {
  cardsOf,
  cardText,
  cpuText,
  idleText,
  isPeakMeasured,
  liveUsageOf,
  memoryText,
} from "../../present/usage.ts";

export const noUsage: UsageView = { tasks: [], missingNodes: [] };

/** Sends no request if none of the tasks is running. */
export function fetchLiveUsage(
  client: Pick<Client, "usage">,
  tasks: readonly TaskView[],
): Promise<UsageView> {
  const running = tasks.filter((task) => task.state === "RUNNING" && !task.group && !task.private);
  const ids = running.map(({ id }) => id);
  return client.usage(ids);
}

type Row = readonly [label: string, value: string];

/** The rows of `show`. */
export function usageRows(task: TaskView, usage: UsageView = noUsage): readonly Row[] {
  const cards = cardsOf(task, usage).map((card): Row => {
    const idle = card.idleMs === undefined ? "" : `, ${idleText(card.idleMs)}`;
    return ["gpu", harmless(cardText(card)) + idle];
  });
  return [...processRows(task, usage), ...cards];
}

function processRows(task: TaskView, { tasks, missingNodes }: UsageView): readonly Row[] {
  const { usage } = task;
  const { cpus, memory } = task.resources;
  const live = liveUsageOf(task, tasks);
  if (live !== undefined) {
    const most = memoryText(live.memoryBytesPeak);
    return [
      ["cpu", `${cpuText(live.cpus, cpus)} now, ${shortDuration(live.cpuMs)} in total`],
      ["memory", `${memoryText(live.memoryBytes, memory)} now, ${most} at its peak`],
    ];
  }
  if (task.state === "RUNNING" && task.node !== null && missingNodes.includes(task.node)) {
    return [["usage", `unknown, because ${task.node} did not report it`]];
  }
  if (!usage) return [];
  const peak = isPeakMeasured(usage)
    ? `${memoryText(usage.memoryBytesPeak, memory)} at its peak`
    : "not measured, because the task ended too soon";
  return [
    ["cpu", `${shortDuration(usage.cpuMs)} in total`],
    ["memory", peak],
  ];
}
