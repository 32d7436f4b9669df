import type { TestNode } from "../../../test/support/node.ts";
import { liveNode, withNode, type LiveNode } from "../bench-node.ts";
import { timed } from "../command.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { cpuMs } from "../process-facts.ts";
import { median } from "../statistics.ts";
import { submitMany, untilSucceeded } from "../submit-many.ts";
import { peerBytesSent } from "./peer-bytes.ts";
import { withCluster } from "./with-cluster.ts";

const size = 3;
const slots = 2;

/** What it costs that three nodes agree about each task, on the cores that one has for itself. */
export const sharedWork: Figure = {
  id: "throughput",
  title: "Throughput: no-op tasks, three nodes with 2 slots each, three voters per task",
  measure: (context) =>
    withCluster(size, slots, (nodes) =>
      context.against === undefined
        ? withNode(slots, (alone) => measure(context, alone, nodes))
        : withCluster(size, slots, (other) => compare(context, nodes, other), context.against),
    ),
};

/** Alternates between two builds, because the speed of the machine drifts. */
async function compare(
  { quick, say }: BenchContext,
  ownNodes: readonly TestNode[],
  otherNodes: readonly TestNode[],
): Promise<readonly Row[]> {
  const tasks = (quick ? 100 : 700) * size;
  const [own, other] = [createSeries(ownNodes, tasks), createSeries(otherNodes, tasks)];
  await own.warmUp();
  await other.warmUp();
  for (let index = 0; index < (quick ? 2 : 8); index += 1) {
    for (const series of index % 2 === 0 ? [own, other] : [other, own]) await series.round();
    say(
      `round ${index + 1}: ${own.rates[index]?.toFixed(0)}/s, other ${other.rates[index]?.toFixed(0)}/s`,
    );
  }
  const ratios = own.rates.map((rate, index) => rate / Number(other.rates[index]));
  return [
    { what: "this build", value: median(own.rates), unit: "/s" },
    { what: "other build", value: median(other.rates), unit: "/s" },
    {
      what: "this build / other build",
      value: median(ratios),
      unit: "×",
      budget: { atLeast: 0.9 },
    },
    { what: "daemon CPU per task, this build", value: median(own.cpu), unit: "ms" },
    { what: "daemon CPU per task, other build", value: median(other.cpu), unit: "ms" },
  ];
}

/** The rounds of one cluster: tasks per second, and CPU per task on all its daemons. */
function createSeries(nodes: readonly TestNode[], tasks: number) {
  const members = nodes.map((node) => liveNode(node.url, node.process));
  const daemons = members.map(({ pid }) => pid);
  const runBatch = createBatches(members, tasks);
  const rates: number[] = [];
  const cpu: number[] = [];
  async function round(): Promise<void> {
    const before = total(daemons);
    rates.push((tasks * 1000) / (await timed(runBatch)));
    cpu.push((total(daemons) - before) / tasks);
  }
  return { warmUp: runBatch, round, rates, cpu };
}

async function measure(
  { quick, say }: BenchContext,
  alone: LiveNode,
  nodes: readonly TestNode[],
): Promise<readonly Row[]> {
  const tasks = (quick ? 100 : 700) * size;
  const members = nodes.map((node) => liveNode(node.url, node.process));
  const runAlone = createBatches([alone], tasks);
  const runTogether = createBatches(members, tasks);
  await runAlone();
  await runTogether();
  const keepers = await Promise.all(members.map((node) => node.keeperPid()));
  const daemons = members.map(({ pid }) => pid);

  const rounds: { readonly alone: number; readonly together: number }[] = [];
  const spent = { daemons: 0, keepers: 0, bytes: 0 };
  for (let index = 0; index < (quick ? 2 : 7); index += 1) {
    const before = [total(daemons), total(keepers), await peerBytesSent(nodes)] as const;
    const togetherMs = await timed(runTogether);
    spent.daemons += total(daemons) - before[0];
    spent.keepers += total(keepers) - before[1];
    spent.bytes += (await peerBytesSent(nodes)) - before[2];
    const aloneMs = await timed(runAlone);
    rounds.push({ alone: (tasks * 1000) / aloneMs, together: (tasks * 1000) / togetherMs });
    say(`round ${index + 1}: ${JSON.stringify(rounds.at(-1))}`);
  }
  const each = tasks * rounds.length;
  return [
    { what: "three nodes", value: median(rounds.map((round) => round.together)), unit: "/s" },
    { what: "one node", value: median(rounds.map((round) => round.alone)), unit: "/s" },
    {
      what: "three nodes / one node",
      value: median(rounds.map((round) => round.together / round.alone)),
      unit: "×",
      budget: { atLeast: 0.5 },
    },
    { what: "daemon CPU per task, each node", value: spent.daemons / each / size, unit: "ms" },
    { what: "daemon CPU per task, all nodes", value: spent.daemons / each, unit: "ms" },
    { what: "keeper CPU per task, all nodes", value: spent.keepers / each, unit: "ms" },
    { what: "traffic sent per task, each node", value: spent.bytes / each / size, unit: "B" },
  ];
}

/** Submits that many tasks, spread over the nodes, and waits until one of them saw all succeed. */
function createBatches(nodes: readonly LiveNode[], tasks: number): () => Promise<void> {
  const [first] = nodes;
  if (first === undefined) throw new Error("The cluster has no nodes.");
  let done = 0;
  return async () => {
    const connections = Math.ceil(8 / nodes.length);
    await Promise.all(nodes.map((node) => submitMany(node, tasks / nodes.length, connections)));
    done += tasks;
    await untilSucceeded(first, done);
  };
}

function total(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + cpuMs(pid), 0);
}
