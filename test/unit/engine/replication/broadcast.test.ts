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
