import { setTimeout as pause } from "node:timers/promises";

import type { NodeView } from "../../../src/core/membership/node-view.ts";
import { isFinal } from "../../../src/core/task/state.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { eventually } from "../eventually.ts";
import type { TestNode } from "../node.ts";

/** What one node says of all tasks. */
export type View = ReadonlyMap<string, TaskView>;

/** Longer than news take from node to node. */
const betweenLooksMs = 1_000;

export function viewOf(node: TestNode): Promise<View> {
  return viewSince(node, 0);
}

/** The same of those tasks alone that were created since then, in Unix milliseconds. */
export async function viewSince(node: TestNode, since: number): Promise<View> {
  const createdAfter = new Date(since).toISOString();
  const answer = await node.request("GET", `/task/?limit=10000&createdAfter=${createdAfter}`);
  const tasks = (await answer.json()) as readonly TaskView[];
  return new Map(tasks.map((task) => [task.id, task]));
}

/** Waits until each node sees all of them alive, and nobody else; gives their names. */
export async function untilWhole(
  nodes: readonly TestNode[],
  withinMs: number,
): Promise<readonly string[]> {
  const seenBy = async (node: TestNode) => {
    const seen = (await (await node.request("GET", "/node/")).json()) as readonly NodeView[];
    const isWhole = seen.length === nodes.length && seen.every(({ state }) => state === "alive");
    return isWhole && seen.map(({ name }) => name);
  };
  return eventually(
    `each of ${nodes.length} nodes sees all as alive`,
    async () => {
      const [first = false, ...others] = await Promise.all(nodes.map(seenBy));
      return others.every(Boolean) && first;
    },
    withinMs,
  );
}

/**
 * Waits until all nodes tell the same of all tasks. Work may go on meanwhile: what one node has
 * told between two looks of the other is no difference.
 */
export async function untilAlike(nodes: readonly TestNode[], withinMs: number): Promise<void> {
  let before = await Promise.all(nodes.map(viewOf));
  await eventually(
    "all nodes tell the same",
    async () => {
      await pause(betweenLooksMs);
      const now = await Promise.all(nodes.map(viewOf));
      const differing = [...new Set(now.flatMap((view) => [...view.keys()]))].filter((id) => {
        const told = now.map((view) => view.get(id)?.state);
        const isSteady = told.every((state, index) => before[index]?.get(id)?.state === state);
        return isSteady && new Set(told).size > 1;
      });
      before = now;
      if (differing.length === 0) return true;
      throw new Error(`they differ about ${differing.length} tasks, such as ${differing[0]}`);
    },
    withinMs,
  );
}

/** Waits until all tasks have ended, as all nodes tell; gives what they tell. */
export async function untilAllEnded(nodes: readonly TestNode[], withinMs: number): Promise<View> {
  const [one, ...others] = nodes as readonly [TestNode, ...TestNode[]];
  return eventually(
    "all tasks have ended everywhere",
    async () => {
      const first = await viewOf(one);
      const open = [...first.values()].filter(({ state }) => !isFinal(state));
      if (open.length > 0) {
        const [{ id, state, reason }] = open as [TaskView];
        throw new Error(`${open.length} have not, such as ${id}: ${state}, ${reason}`);
      }
      const isAlike = (view: View) =>
        view.size === first.size &&
        [...first.values()].every(({ id, state }) => view.get(id)?.state === state);
      return (await Promise.all(others.map(viewOf))).every(isAlike) && first;
    },
    withinMs,
  );
}
