// What `drain` says about the preemptible tasks of its nodes.
import type { Client } from "../../client/client.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { shortId } from "../present/short-id.ts";

type Source = Pick<Client, "nodes" | "tasks">;

/** Returns the lines that are new since the last call for this node. */
export type PreemptionNews = (drained: NodeView) => Promise<readonly string[]>;

const tasksPerNodeMax = 1_000;
/** Keeps the URL short. */
const idsPerRequest = 100;

/** Call this before the drain, because a task that was preempted is no longer on its node. */
export async function watchPreemptions(
  client: Source,
  namesOrIds: readonly string[],
): Promise<PreemptionNews> {
  const watched = new Map<string, readonly TaskView[]>();
  for (const { id, name } of await client.nodes()) {
    if (!namesOrIds.some((given) => given === name || id.startsWith(given))) continue;
    const running = await client.tasks({
      node: name,
      states: ["CLAIMED", "RUNNING"],
      members: true,
      limit: tasksPerNodeMax,
    });
    watched.set(
      id,
      running.filter(({ preemptible }) => preemptible),
    );
  }
  const announced = new Set<string>();
  return async (node) => {
    const before = watched.get(node.id) ?? [];
    if (before.length === 0) return [];
    const lines = announced.has(node.id) ? [] : [announcement(node, before.length)];
    announced.add(node.id);
    const tasks = await refreshed(client, before);
    const isHere = (task: TaskView) =>
      task.node === node.name && ["CLAIMED", "RUNNING", "HELD"].includes(task.state);
    watched.set(node.id, tasks.filter(isHere));
    return [...lines, ...tasks.filter((task) => !isHere(task)).flatMap(fateLines)].map((line) =>
      harmless(line),
    );
  };
}

async function refreshed(client: Source, tasks: readonly TaskView[]): Promise<readonly TaskView[]> {
  const found: TaskView[] = [];
  for (let from = 0; from < tasks.length; from += idsPerRequest) {
    const ids = tasks.slice(from, from + idsPerRequest).map(({ id }) => id);
    found.push(...(await client.tasks({ ids, limit: idsPerRequest })));
  }
  return found;
}

function announcement({ name }: NodeView, count: number): string {
  return `${name} is preempting ${counted(count, "task")}, which uses no retry`;
}

function fateLines({ id, state, node, reason, cause }: TaskView): readonly string[] {
  const task = shortId(id);
  if (state === "EXPIRED") return [`warning: ${task} has expired; run \`blanket retry ${task}\`.`];
  if (isFinal(state)) return [];
  if (state === "CLAIMED" || state === "RUNNING") return [`${task} has moved to ${node}`];
  const hasObstacle = reason !== null && cause !== "preempted";
  return [hasObstacle ? `${task} is waiting: ${reason}` : `${task} is queued for another node`];
}
