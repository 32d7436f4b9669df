import { setTimeout as delay } from "node:timers/promises";

import type { TaskView } from "../../../../src/core/task/task-view.ts";
import { untilWhole } from "../../../../test/support/hosts/views.ts";
import type { TestNode } from "../../../../test/support/node.ts";
import { noopType } from "../../bench-node.ts";
import type { BenchContext, Figure, Row } from "../../figure.ts";
import { memoryMb } from "../../process-facts.ts";
import { median, percentile } from "../../statistics.ts";
import { rounded } from "../../table.ts";
import { deathRows, timeDeaths } from "../deaths.ts";
import { watchNodes } from "../watch.ts";
import { withCluster } from "../with-cluster.ts";
import { withOtherBuild } from "./other-build.ts";
import { overloadRows } from "./overload.ts";
import { measureUsage, type Measurement, type Usage } from "./usage.ts";

const tasksPerSecond = 20;
const wholeWithinMs = 120_000;
const publisherCost = "publisher's cost per announcement";

export const manyNodes: Figure = {
  id: "nodes",
  title: "Real nodes on one machine, per node",
  isOptIn: true,
  measure: (context) => withOtherBuild(context, measureBuild),
};

/** Grows one cluster through all sizes, because starting the nodes takes most of the time. */
function measureBuild(
  context: BenchContext,
  checkout: string | undefined,
): Promise<readonly Row[]> {
  const sizes = (context.sizes ?? [10, 50]).toSorted((a, b) => a - b);
  const measure = async (nodes: TestNode[], growTo: (size: number) => Promise<void>) => {
    const tables: (readonly Row[])[] = [];
    for (const size of sizes) {
      context.say(`starting ${size} nodes`);
      await growTo(size);
      tables.push(await measureSize(context, nodes));
    }
    const rows = tables.flatMap((table, index) =>
      table.map((row) => ({ ...row, what: `${sizes[index]} nodes: ${row.what}` })),
    );
    return [...rows, ...growthRows(tables, `${sizes.at(-1)} nodes / ${sizes[0]} nodes`)];
  };
  return withCluster(3, 1, measure, checkout);
}

async function measureSize(
  { quick, say }: BenchContext,
  nodes: TestNode[],
): Promise<readonly Row[]> {
  const phaseMs = quick ? 3_000 : 15_000;
  const rows: Row[] = [];
  /** Prints the figures at once, because an overloaded cluster may never finish a later phase. */
  function add(more: readonly Row[]): void {
    rows.push(...more);
    for (const { what, value = Number.NaN, unit } of more)
      say(`${what}: ${rounded(value)} ${unit}`);
  }
  await untilWhole(nodes, wholeWithinMs);
  await delay(phaseMs + 5_000);
  const idle = await measureUsage(nodes, () => delay(phaseMs));
  add(usageRows("idle", idle.mean, nodes));
  add(await announcementRows(nodes, idle, quick ? 10 : 20));
  await untilWhole(nodes, wholeWithinMs);
  const seconds = await timeDeaths(
    nodes,
    1,
    (victim) => victim.process.kill("SIGKILL"),
    (victim) => victim.restart(),
  );
  add(deathRows("SIGKILL detected by all", seconds, { max: 1 }));
  // Last, because these can overload the machine.
  await untilWhole(nodes, wholeWithinMs);
  add(await loadRows(nodes, phaseMs));
  add(await overloadRows(nodes));
  return rows;
}

function usageRows(when: string, usage: Usage, nodes: readonly TestNode[]): Row[] {
  const rss = nodes.map(({ process: { pid = Number.NaN } }) => memoryMb(pid).rss);
  return [
    { what: `${when}, packets sent`, value: usage.packets, unit: "/s" },
    { what: `${when}, traffic sent`, value: usage.bytes, unit: "B/s" },
    { what: `${when}, CPU (share of one core)`, value: usage.cpuMs / 10, unit: "%" },
    { what: `${when}, RSS`, value: median(rss), unit: "MB" },
  ];
}

/** A task that no node can run is announced exactly once, by the node that accepts it. */
async function announcementRows(
  nodes: readonly TestNode[],
  idle: Measurement,
  count: number,
): Promise<readonly Row[]> {
  const publisher = nodes[0] as TestNode;
  const watch = await watchNodes(nodes);
  const times: number[] = [];
  const ids: string[] = [];
  // The tasks that `watchNodes` submitted are still being announced, and can make many nodes lag.
  await delay(400 * nodes.length);
  const { seconds, each } = await measureUsage(nodes, async () => {
    while (ids.length < count) {
      const since = performance.now();
      const { id } = await publisher.submit({ type: noopType, tags: ["nobody"] });
      ids.push(id);
      const shown = await watch.toldByAll(
        (event) => event.event === "task:created" && event.id === id,
      );
      times.push(shown - since);
      // Longer than a batching interval, so that each announcement has its own frame.
      await delay(50);
    }
  }).finally(watch.end);
  for (const id of ids) await publisher.request("DELETE", `/task/${id}`);
  const cost = (key: keyof Usage) =>
    ((Number(each[0]?.[key]) - Number(idle.each[0]?.[key])) * seconds) / count;
  const budget = nodes.length <= 10 ? { budget: { atMost: 100 } } : {};
  return [
    { what: "announcement reaches all, p50", value: median(times), unit: "ms", ...budget },
    { what: "announcement reaches all, p99", value: percentile(times, 99), unit: "ms" },
    { what: `${publisherCost}, packets`, value: cost("packets"), unit: "" },
    { what: `${publisherCost}, traffic`, value: cost("bytes"), unit: "B" },
    { what: `${publisherCost}, CPU`, value: cost("cpuMs"), unit: "ms" },
  ];
}

/** Each client waits for its task, so overload lowers the rate and builds no backlog. */
async function loadRows(nodes: readonly TestNode[], phaseMs: number): Promise<readonly Row[]> {
  const counts = { submitted: 0, succeeded: 0 };
  async function client(index: number): Promise<void> {
    const endsAt = performance.now() + phaseMs;
    await delay((index * 1_000) / tasksPerSecond);
    while (performance.now() < endsAt) {
      const nextSecond = delay(1_000);
      const node = nodes[counts.submitted % nodes.length] as TestNode;
      counts.submitted += 1;
      const response = await node.request("POST", "/task/?wait=20s", { type: noopType });
      if (((await response.json()) as TaskView).state === "SUCCESS") counts.succeeded += 1;
      if (performance.now() < endsAt)
        await Promise.race([nextSecond, delay(endsAt - performance.now())]);
    }
  }
  const { seconds, mean } = await measureUsage(nodes, () =>
    Promise.all(Array.from({ length: tasksPerSecond }, (_, index) => client(index))),
  );
  const when = `${tasksPerSecond} tasks/s offered`;
  return [
    { what: `${when}, rate reached`, value: counts.succeeded / seconds, unit: "/s" },
    { what: `${when}, not done in 20 s`, value: counts.submitted - counts.succeeded, unit: "" },
    ...usageRows(when, mean, nodes),
  ];
}

/** The publisher's cost in the largest cluster, relative to that in the smallest. */
function growthRows(tables: readonly (readonly Row[])[], label: string): readonly Row[] {
  if (tables.length < 2) return [];
  const costs = tables.map((table) => table.filter(({ what }) => what.startsWith(publisherCost)));
  const [smallest = [], largest = []] = [costs[0], costs.at(-1)];
  return largest.map(({ what, value }, index) => ({
    what: `${label}: ${what}`,
    value: value / Number(smallest[index]?.value),
    unit: "×",
    budget: { atMost: 2 },
  }));
}
