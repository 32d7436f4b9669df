/**
 * Goal: a cluster that lacks CPU time refuses work, keeps its connections, and recovers by itself.
 * Method: twelve real nodes that have 4 % of a core each, like 50 nodes on two cores, are offered
 * several times what they can do. The limit stays while they recover.
 */
import { expect, it, onTestFinished } from "vitest";

import { peerSockets } from "../../scripts/bench/cluster/peer-bytes.ts";
import { startTestCluster } from "../support/cluster.ts";
import { canLimitCpu, limitCpu } from "../support/cpu-limit.ts";
import { eventually } from "../support/eventually.ts";
import { needs, skipUnless } from "../support/needs.ts";
import { overload } from "../support/overload.ts";

skipUnless(canLimitCpu, "needs root and the cpu controller of cgroup v1");
needs("ss");

const size = 12;

it("ends an overload with refusals, and loses no connection", async () => {
  const nodes = await startTestCluster(
    Array.from({ length: size }, (_, at) => ({ name: `n${at}`, args: ["--slots", "1"] })),
  );
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const connections = async () =>
    (await peerSockets(nodes)).flatMap(({ ends }) => ends || []).toSorted();
  const before = await eventually(
    "each pair has one connection",
    async () => {
      const ends = await connections();
      return ends.length === size * (size - 1) && ends;
    },
    60_000,
  );
  const pids = nodes.map(({ process }) => process.pid);
  onTestFinished(limitCpu(pids, 0.04 * size));

  const result = await overload(nodes, { type: "echo_task", perSecond: 40, seconds: 20 }, 240_000);
  console.log(result);
  expect(result.accepted).toBeGreaterThan(0);
  expect(result.refused).toBeGreaterThan(0);
  expect(result.failed).toBe(0);
  expect(await connections()).toEqual(before);
});
