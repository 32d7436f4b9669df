import { setTimeout as delay } from "node:timers/promises";

import type { TestNode } from "../../../test/support/node.ts";
import { noopType } from "../bench-node.ts";
import { isInstalled } from "../command.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { cpuMs, memoryMb } from "../process-facts.ts";
import { median, percentile } from "../statistics.ts";
import { deathRows, timeDeaths } from "./deaths.ts";
import { peerBytesSent } from "./peer-bytes.ts";
import { startSerf } from "./serf.ts";
import { watchNodes } from "./watch.ts";
import { withCluster } from "./with-cluster.ts";

const killed = "SIGKILL detected by all";
const stopped = "SIGSTOP detected by all";

/** The budgets are set for this cluster size. */
export const five: Figure = {
  id: "five",
  title: "Five nodes",
  measure: (context) =>
    withCluster(5, 2, async (nodes) => {
      const rounds = context.quick ? 2 : 12;
      return [
        ...(await idleRows(context, nodes)),
        ...(await factRows(context, nodes)),
        ...deathRows(killed, await timeKills(nodes, rounds), { median: 0.1, max: 1 }),
        ...deathRows(stopped, await timeStops(nodes, rounds / 2), { max: 10 }),
      ];
    }),
};

/** Ten on the same cores: each that starts takes them from all others, so that few are killed. */
export const ten: Figure = {
  id: "ten",
  title: "Ten nodes",
  measure: (context) =>
    withCluster(10, 1, async (nodes) => [
      ...(await idleRows(context, nodes)),
      ...(await factRows(context, nodes)),
      ...deathRows(killed, await timeKills(nodes, context.quick ? 1 : 6)),
    ]),
};

/** Serf also uses SWIM, so it is the baseline for failure detection. */
export const serf: Figure = {
  id: "serf",
  title: "For comparison: five Serf agents with default settings",
  lacking: () => (isInstalled("serf") ? undefined : "serf is not installed."),
  async measure({ quick }) {
    const agents = await startSerf(5);
    const rounds = quick ? 1 : 6;
    try {
      const ends: number[] = [];
      const silences: number[] = [];
      for (let round = 0; round < rounds; round += 1) {
        ends.push(await agents.timeDeath("SIGKILL"));
        silences.push(await agents.timeDeath("SIGSTOP"));
      }
      return [...deathRows(killed, ends), ...deathRows(stopped, silences)];
    } finally {
      await agents.stop();
    }
  },
};

/** What a node costs that has nothing to do but to know of the others. */
async function idleRows(
  { quick }: BenchContext,
  nodes: readonly TestNode[],
): Promise<readonly Row[]> {
  const settleMs = quick ? 5_000 : 60_000;
  const pids = nodes.map(({ process: { pid = Number.NaN } }) => pid);
  const mean = (of: (pid: number) => number) =>
    pids.reduce((sum, pid) => sum + of(pid), 0) / pids.length;
  await delay(settleMs);
  const before = { cpu: mean(cpuMs), bytes: await peerBytesSent(nodes) };
  await delay(settleMs);
  const cpu = (mean(cpuMs) - before.cpu) / settleMs;
  const bytes = ((await peerBytesSent(nodes)) - before.bytes) / nodes.length;
  return [
    {
      what: "idle traffic sent per node",
      value: (bytes * 1_000) / settleMs,
      unit: "B/s",
      budget: { atMost: 300 },
    },
    {
      what: "idle CPU per node (share of one core)",
      value: cpu * 100,
      unit: "%",
      budget: { atMost: 1 },
    },
    {
      what: "idle RSS per node",
      value: mean((pid) => memoryMb(pid).rss),
      unit: "MB",
      budget: { atMost: 160 },
    },
  ];
}

/** From the moment at which a task is sent to one node until the last one shows it. */
async function factRows(
  { quick }: BenchContext,
  nodes: readonly TestNode[],
): Promise<readonly Row[]> {
  const watch = await watchNodes(nodes);
  const times: number[] = [];
  for (let count = 0; count < (quick ? 20 : 200); count += 1) {
    const since = performance.now();
    const { id } = await (nodes[count % nodes.length] as TestNode).submit({ type: noopType });
    const shown = await watch.toldByAll(
      (event) => event.event === "task:created" && event.id === id,
    );
    times.push(shown - since);
  }
  watch.end();
  return [
    {
      what: "new task visible on all nodes, p50",
      value: median(times),
      unit: "ms",
      budget: { atMost: 20 },
    },
    { what: "new task visible on all nodes, p99", value: percentile(times, 99), unit: "ms" },
  ];
}

function timeKills(nodes: TestNode[], rounds: number): Promise<readonly number[]> {
  return timeDeaths(
    nodes,
    rounds,
    (victim) => victim.process.kill("SIGKILL"),
    (victim) => victim.restart(),
  );
}

function timeStops(nodes: TestNode[], rounds: number): Promise<readonly number[]> {
  return timeDeaths(
    nodes,
    rounds,
    (victim) => victim.process.kill("SIGSTOP"),
    async (victim) => {
      victim.process.kill("SIGCONT");
      return victim;
    },
  );
}
