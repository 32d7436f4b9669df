/**
 * Goal: tasks that nobody can decide about soon leave a worker to those behind them.
 * Method: two whole engines in virtual time. Rabbit has the one worker that fits; otter is the only
 * voter of the first tasks, and its votes on them are damaged.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("three of them keep a task that can run waiting for less than a minute", async () => {
  const tags = ["gpu"];
  const cluster = await startVirtualCluster({ rabbit: { tags }, otter: {} });
  const { otter } = cluster.machines;
  await cluster.ask("rabbit", (control) => control.cordon("rabbit", true));
  for (let count = 0; count < 3; count += 1) {
    const { id } = await cluster.submit("otter", 0, { tags, priority: 1 });
    otter.disk().damage("register", `${id}/0`);
  }
  const { id } = await cluster.submit("rabbit", 0, { tags });
  otter.killDaemon();
  await cluster.start("otter");
  await cluster.pass(15_000);
  await cluster.ask("rabbit", (control) => control.cordon("rabbit", false));
  await cluster.pass(60_000);
  expect(await cluster.ask("rabbit", (control) => control.find(id))).toMatchObject({
    state: "SUCCESS",
  });
  expect(cluster.starts("rabbit")).toBe(1);
});
