/**
 * Goal: voters that were started anew keep a lost attempt from being followed for as long as a
 * lease that they have forgotten may stand, and hardly longer.
 * Method: three whole engines in virtual time, whose machines all lose power while a task runs.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("a task runs again within 3 s of the 20 that its voters wait", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  const { id } = await cluster.submit("rabbit", 600_000, { onLost: "rerun" });
  await cluster.reaches("rabbit", id, "RUNNING");
  const find = () => cluster.ask("rabbit", (control) => control.find(id));

  for (const machine of Object.values(cluster.machines)) {
    machine.cutPower();
    machine.restorePower();
    machine.startDaemon();
  }
  await cluster.pass(19_000);
  expect(await find()).toMatchObject({ attempt: 1 });
  await cluster.pass(4_000);
  expect(await find()).toMatchObject({ attempt: 2, state: "RUNNING" });
});
