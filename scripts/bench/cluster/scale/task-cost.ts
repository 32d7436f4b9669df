import { setTimeout as delay } from "node:timers/promises";

import type { TaskView } from "../../../../src/core/task/task-view.ts";
import { untilWhole } from "../../../../test/support/hosts/views.ts";
import type { TestNode } from "../../../../test/support/node.ts";
import { noopType } from "../../bench-node.ts";
import type { BenchContext, Figure, Row } from "../../figure.ts";
import { median } from "../../statistics.ts";
import { withCluster } from "../with-cluster.ts";
import { withOtherBuild } from "./other-build.ts";
import { measureUsage } from "./usage.ts";

const tasksPerSecond = 5;

export const taskCost: Figure = {
  id: "task-cost",
  title: `What one task costs all daemons together, at ${tasksPerSecond} tasks a second`,
  measure: (context) => withOtherBuild(context, measureBuild),
};

async function measureBuild({ quick }: BenchContext, checkout?: string): Promise<readonly Row[]> {
  const measure = (nodes: TestNode[]) => measureCost(nodes, quick ? 50 : 150);
  const three = await withCluster(3, 1, measure, checkout);
  const ten = await withCluster(10, 1, measure, checkout);
  return [
    { what: "3 nodes: CPU", value: three.cpuMs, unit: "ms" },
    { what: "10 nodes: CPU", value: ten.cpuMs, unit: "ms" },
    {
      what: "10 nodes / 3 nodes",
      value: ten.cpuMs / three.cpuMs,
      unit: "×",
      budget: { atMost: 2.5 },
    },
    { what: "3 nodes: traffic", value: three.kB, unit: "kB" },
    { what: "10 nodes: traffic", value: ten.kB, unit: "kB", budget: { atMost: 30 } },
    { what: "3 nodes: submit and wait, p50", value: three.waitMs, unit: "ms" },
    { what: "10 nodes: submit and wait, p50", value: ten.waitMs, unit: "ms" },
  ];
}

/** Includes what the daemons spend when idle. */
async function measureCost(nodes: readonly TestNode[], count: number) {
  await untilWhole(nodes, 120_000);
  // Lets the gossip about the joins end, and loads each node's code.
  await submitInTurn(nodes, 50);
  let times: readonly number[] = [];
  const { seconds, mean } = await measureUsage(nodes, async () => {
    times = await submitInTurn(nodes, count);
  });
  const factor = (nodes.length * seconds) / count;
  return { cpuMs: mean.cpuMs * factor, kB: (mean.bytes * factor) / 1_000, waitMs: median(times) };
}

/** Each node accepts a task in turn, which is the worst case for batching. */
function submitInTurn(nodes: readonly TestNode[], count: number): Promise<readonly number[]> {
  return Promise.all(
    Array.from({ length: count }, async (_, index) => {
      await delay(((index + 1) * 1_000) / tasksPerSecond);
      const node = nodes[index % nodes.length] as TestNode;
      const since = performance.now();
      const response = await node.request("POST", "/task/?wait=20s", { type: noopType });
      if (!response.ok) throw new Error(`a task was refused: ${await response.text()}`);
      const { state } = (await response.json()) as TaskView;
      if (state !== "SUCCESS") throw new Error(`a task is ${state} after 20 s`);
      return performance.now() - since;
    }),
  );
}
