/**
 * Goal: a node that is stopped leaves no waiting task behind that others could run.
 * Method: two whole engines in virtual time: with two, each task is decided by the node that took
 * it.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("leaves its waiting tasks to the other node, which runs them", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const running = [await cluster.submit("rabbit", 20_000), await cluster.submit("rabbit", 20_000)];
  for (const { id } of running) await cluster.reaches("otter", id, "RUNNING");
  const waiting = await cluster.submit("rabbit", 0);
  expect(waiting).toMatchObject({ state: "WAITING", voters: ["rabbit"] });
  cluster.machines.rabbit.stopDaemon(false);
  expect(await cluster.reaches("otter", waiting.id, "SUCCESS")).toMatchObject({ node: "otter" });
  await cluster.start("rabbit");
  for (const { id } of [...running, waiting]) await cluster.reaches("rabbit", id, "SUCCESS");
});

it("leaves none to a node that has just died, and runs them once it is back", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { rabbit, otter } = cluster.machines;
  const running = [await cluster.submit("rabbit", 20_000), await cluster.submit("rabbit", 20_000)];
  for (const { id } of running) await cluster.reaches("otter", id, "RUNNING");
  const { id } = await cluster.submit("rabbit", 0);
  otter.cutPower();
  rabbit.stopDaemon(false);
  await cluster.until("rabbit has stopped", async () => !rabbit.hasDaemon());
  await cluster.start("rabbit");
  expect(await cluster.reaches("rabbit", id, "SUCCESS")).toMatchObject({ voters: ["rabbit"] });
});
