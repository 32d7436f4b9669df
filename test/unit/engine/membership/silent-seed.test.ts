/**
 * Goal: new nodes don't begin a cluster of their own, with other voters on keys, beside a seed that
 * has let them in and has not said yet who it is.
 * Method: whole engines in virtual time; all that the founder says is lost for a while.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("two that know each other wait for its hello", async () => {
  let isMute = false;
  const joins = ["rabbit", "otter", "badger"];
  const { machines, ...cluster } = await startVirtualCluster({
    rabbit: { voice: (message) => (isMute ? undefined : message) },
    otter: { joins },
    badger: { joins },
  });
  const isSyncing = () => cluster.ask("badger", async (control) => control.status().syncing);
  for (const machine of [machines.otter, machines.badger]) {
    machine.killDaemon();
    machine.loseDisk();
  }
  isMute = true;
  await cluster.start("otter", "badger");
  await cluster.pass(20_000);
  expect(await isSyncing()).toBe(true);

  isMute = false;
  cluster.move("rabbit");
  await cluster.pass(30_000);
  expect(await isSyncing()).toBe(false);
});

it("one that reaches nobody names the addresses that it has tried", async () => {
  const { machines, ...cluster } = await startVirtualCluster({ rabbit: {}, otter: {} });
  machines.rabbit.killDaemon();
  machines.otter.killDaemon();
  machines.otter.loseDisk();
  await cluster.start("otter");
  const { problems } = await cluster.ask("otter", async (control) => control.status());
  expect(problems).toEqual([expect.stringContaining("/ip4/10.0.0.1/tcp/8774")]);
});

it("one that has met nobody waits on after its own former self was removed", async () => {
  let isMute = false;
  const { machines, ...cluster } = await startVirtualCluster({
    rabbit: { voice: (message) => (isMute ? undefined : message) },
    otter: {},
  });
  const { otter } = machines;
  isMute = true;
  otter.killDaemon();
  otter.loseDisk();
  await cluster.start("otter");
  await cluster.submit("otter", 0, { tags: ["nowhere"] });
  const former = otter.nodeId();
  otter.killDaemon();
  otter.loseKey();
  await cluster.start("otter");
  await cluster.ask("otter", (control) => control.removeNode(former));
  await cluster.pass(20_000);
  await expect(cluster.submit("otter", 0, { key: "weekly" })).rejects.toMatchObject({
    code: "TASK_UNDECIDED",
  });
});
