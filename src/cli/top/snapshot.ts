import type { Client } from "../../client/client.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";

/** What `blanket top` shows. */
export interface Cluster {
  readonly nodes: readonly NodeView[];
  readonly groups: readonly TaskGroup[];
}

/** The oldest tasks of some states, and how many there are of them in all. */
export interface TaskGroup {
  /** For the sum: `3 running`. */
  readonly word: string;
  readonly tasks: readonly TaskView[];
  readonly count: number;
}

/** In the order in which they are listed. */
const groups: readonly (readonly [word: string, states: readonly TaskState[]])[] = [
  ["running", ["RUNNING", "CLAIMED"]],
  ["held", ["HELD"]],
  ["waiting", ["WAITING"]],
];

/** More rows than a screen has. */
const tasksMax = 200;

/** Asks a node for all of it at once. */
export async function takeSnapshot(
  client: Pick<Client, "nodes" | "tasks" | "countTasks">,
): Promise<Cluster> {
  const [nodes, ...found] = await Promise.all([
    client.nodes(),
    ...groups.map(async ([word, states]) => {
      const tasks = await client.tasks({ states, limit: tasksMax });
      const isAll = tasks.length < tasksMax;
      return { word, tasks, count: isAll ? tasks.length : await client.countTasks({ states }) };
    }),
  ]);
  return { nodes, groups: found };
}
