import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";

import type { TestNode } from "../../../test/support/node.ts";
import { noopType, withNode, type LiveNode } from "../bench-node.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { connect } from "../keep-alive.ts";
import { blanketEach } from "../latency.ts";
import { median, percentile } from "../statistics.ts";
import { withCluster } from "./with-cluster.ts";

/** One task at a time on three idle nodes, each step of which two of them have on disk. */
export const sharedLatency: Figure = {
  id: "latency",
  title: "Latency from submission: one task at a time, three idle nodes",
  measure: (context) =>
    withNode(2, (alone) => withCluster(3, 2, (nodes) => measure(context, alone, nodes))),
};

async function measure(
  { quick, say }: BenchContext,
  alone: LiveNode,
  [first, second]: readonly TestNode[],
): Promise<readonly Row[]> {
  if (first === undefined || second === undefined) throw new Error("Three nodes are needed.");
  const each = quick ? 20 : 100;
  const elsewhere = JSON.stringify({ type: noopType, tags: ["node:n2"] });
  await blanketEach(alone, each);
  await blanketEach(first, each);
  await blanketEach(first, each, elsewhere);
  const started: number[] = [];
  const finished: number[] = [];
  const finishedElsewhere: number[] = [];
  const ratios: number[] = [];
  for (let round = 0; round < (quick ? 2 : 6); round += 1) {
    const own = await blanketEach(first, each);
    const one = await blanketEach(alone, each);
    finished.push(...own);
    ratios.push(median(own) / median(one));
    finishedElsewhere.push(...(await blanketEach(first, each, elsewhere)));
    started.push(...(await startEach(first, each)));
    say(`round ${round + 1}: p50 ${median(own).toFixed(2)} ms, alone ${median(one).toFixed(2)} ms`);
  }
  return [
    ...spread("to start", started),
    ...spread("to completion", finished),
    ...spread("to completion on another node", finishedElsewhere),
    {
      what: "to completion, three nodes / one node, p50",
      value: median(ratios),
      unit: "×",
      budget: { atMost: 2.5 },
    },
  ];
}

function spread(what: string, values: readonly number[]): readonly Row[] {
  return [
    { what: `${what}, p50`, value: median(values), unit: "ms" },
    { what: `${what}, p99`, value: percentile(values, 99), unit: "ms" },
  ];
}

/**
 * Milliseconds from each submission until its command runs: it knocks at a port of ours, which is
 * told sooner than any state.
 */
async function startEach({ url }: TestNode, count: number): Promise<readonly number[]> {
  const door = createServer((knock) => knock.destroy()).listen(0, "127.0.0.1");
  await once(door, "listening");
  const { port } = door.address() as AddressInfo;
  const environment = { DEFAULT_COMMAND: `: > /dev/tcp/127.0.0.1/${port}` };
  const body = JSON.stringify({ type: "bash_task", environment });
  const connection = connect(url);
  const times: number[] = [];
  for (let index = 0; index < count; index += 1) {
    const probed = once(door, "connection").then(() => performance.now());
    const since = performance.now();
    const ended = connection.ask("POST", "/task/?wait=30s", body);
    times.push((await probed) - since);
    await ended;
  }
  connection.close();
  door.close();
  return times;
}
