import type { Client } from "../../client/client.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";

export interface Cluster {
  readonly nodes: readonly NodeView[];
  readonly groups: readonly TaskGroup[];
}

/** The oldest tasks in a group of states, and the group's total count. */
export interface TaskGroup {
  /** Label in the summary (`3 running`) and key in `--json`. */
  readonly word: string;
  readonly tasks: readonly TaskView[];
  readonly count: number;
}

/** In display order. */
const groups: readonly (readonly [word: string, states: readonly TaskState[]])[] = [
  ["running", ["RUNNING", "CLAIMED"]],
  ["held", ["HELD"]],
  ["waiting", ["WAITING"]],
  ["blocked", ["BLOCKED"]],
];

/** More rows than a screen has. */
const tasksMax = 200;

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
