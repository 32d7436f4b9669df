/**
 * Goal: all nodes hear of a new task at once, also those that do not vote on it.
 * Method: five whole engines in virtual time, of which too little passes for a comparison.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it.each([{}, { key: "weekly" }])("a task with %j is news to all", async (fields) => {
  const cluster = await startVirtualCluster({
    rabbit: {},
    otter: {},
    badger: {},
    fox: {},
    hare: {},
  });
  await cluster.pass(10_000);
  const { id } = await cluster.submit("otter", 0, { ...fields, tags: ["nowhere"] });
  await cluster.pass(500);
  const machines = Object.values(cluster.machines);
  const unaware = machines.filter(({ disk }) => disk().get("task", id) === undefined);
  expect(unaware.map(({ name }) => name)).toEqual([]);
});

it("the node that should run a task is told directly, even if it does not vote on it", async () => {
  const voice = (message) => (message.kind === "news" ? undefined : message);
  const names = ["rabbit", "otter", "badger", "fox", "hare"];
  const cluster = await startVirtualCluster(
    Object.fromEntries(names.map((name) => [name, { voice, tags: [name] }])),
  );
  await cluster.pass(10_000);
  // A stalled disk would look like waiting for anti-entropy, which takes over a second.
  for (const machine of Object.values(cluster.machines)) {
    machine.disk().syncMs = () => 1;
    machine.disk().directoryMs = () => 1;
  }
  // A task has two voters besides its origin, so at least some of these runners do not vote.
  for (let round = 0; round < 3; round += 1) {
    for (const name of names.slice(1)) {
      await cluster.submit("rabbit", 0, { tags: [name] });
      await cluster.pass(500);
      expect(cluster.starts(name)).toBe(round + 1);
    }
    await cluster.pass(10_000);
  }
});
