import { setTimeout as sleep } from "node:timers/promises";

import { withNode, type LiveNode } from "../bench-node.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { median } from "../statistics.ts";

export const liveUsage: Figure = {
  id: "usage",
  title: "Time to measure all running tasks with `GET /usage`",
  measure,
};

async function measure({ quick }: BenchContext): Promise<readonly Row[]> {
  const count = quick ? 10 : 100;
  const [first = 0, ...later] = await withNode(count, async (node) => {
    const ids = await startSleepers(node, count);
    try {
      return await timeRequests(node, ids, quick ? 3 : 10);
    } finally {
      await Promise.all(ids.map((id) => fetch(`${node.url}/task/${id}/cancel`, { method: "PUT" })));
    }
  });
  return [
    { what: `${count} tasks, first request`, value: first, unit: "ms", note: "samples for 300 ms" },
    { what: `${count} tasks, later`, value: median(later), unit: "ms", budget: { atMost: 100 } },
  ];
}

export async function startSleepers(
  node: LiveNode,
  count: number,
  resources = {},
): Promise<readonly string[]> {
  const body = JSON.stringify({
    type: "bash_task",
    environment: { DEFAULT_COMMAND: "sleep 120" },
    resources,
  });
  const ids: string[] = [];
  while (ids.length < count) {
    const response = await fetch(`${node.url}/task/`, { method: "POST", body });
    if (!response.ok) throw new Error(`Could not submit a task: ${await response.text()}`);
    ids.push(((await response.json()) as { id: string }).id);
  }
  for (let waits = 0; waits < 600 && (await node.count("RUNNING")) < count; waits++)
    await sleep(50);
  return ids;
}

async function timeRequests({ url }: LiveNode, ids: readonly string[], rounds: number) {
  const times: number[] = [];
  for (let round = 0; round <= rounds; round++) {
    const start = performance.now();
    const response = await fetch(`${url}/usage?ids=${ids.join()}`);
    const { tasks } = (await response.json()) as { tasks: readonly unknown[] };
    times.push(performance.now() - start);
    if (tasks.length < ids.length) throw new Error(`Only ${tasks.length} tasks were measured.`);
    // A younger reading would come from the node's cache.
    await sleep(1_000);
  }
  return times;
}
