/**
 * Goal: a member that was off is found again, even if it can dial nobody.
 * Method: whole engines in virtual time. The others change their addresses while it is off.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("finds a member that shut down cleanly, although the others still have a peer", async () => {
  const joins = ["rabbit"];
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: { joins } });
  cluster.machines.badger.stopDaemon();
  await cluster.sees("rabbit", "badger", "left");
  for (const name of ["rabbit", "otter"] as const) {
    cluster.move(name);
    await cluster.pass(60_000);
  }
  await cluster.pass(11 * 60_000);
  await cluster.sees("rabbit", "otter", "alive");

  // A seed would give it rabbit's new address.
  joins.length = 0;
  await cluster.start("badger");
  await expect(cluster.sees("badger", "rabbit", "alive")).resolves.toBeUndefined();
  await cluster.sees("otter", "badger", "alive");
});
