/** Goal: a task waits for the node with its directory while that node is short of space (I59). */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../support/virtual-cluster.ts";
import { hostStatus } from "./host/host-status.ts";
import { directoryOn } from "./host/sim-directories.ts";

it("a task waits for room on the only node with its directory", async () => {
  const cluster = await startVirtualCluster({ n1: {}, n2: {} });
  cluster.machines.n2.setFreeBytes(1_000_000);
  await cluster.pass(30_000);
  const { id } = await cluster.submit("n1", 10, { cwd: directoryOn(["n2"]) });
  await cluster.pass(10_000);
  cluster.machines.n2.setFreeBytes(hostStatus.disk.freeBytes);
  expect(await cluster.reaches("n1", id, "SUCCESS")).toMatchObject({ node: "n2" });
});
