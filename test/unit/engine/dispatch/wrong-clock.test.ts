/**
 * Goal: the pause between two attempts is as long as its policy says, whatever the clock showed of
 * the node that ran the first one.
 * Method: whole engines in virtual time. A task fails on a node whose clock is an hour ahead.
 */
import { expect, it } from "vitest";

import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

const anHourMs = 3_600_000;
/** Fails once, and may be tried again after two and a half to five seconds. */
const stubborn = { type: "stubborn", environment: environmentOf(500, [1, 0], false) };

/** A task whose first attempt has failed on the rabbit, after its clock was set ahead. */
async function failAhead(cluster: VirtualCluster<"rabbit">): Promise<string> {
  const { id } = await cluster.submit("rabbit", 0, stubborn);
  cluster.machines.rabbit.clock.set(anHourMs);
  await cluster.pass(1_000);
  return id;
}

it("where its clock is set right", async () => {
  const cluster = await startVirtualCluster({ rabbit: {} });
  const id = await failAhead(cluster);
  await cluster.reaches("rabbit", id, "SCHEDULED");
  cluster.machines.rabbit.clock.set(0);
  expect(await cluster.reaches("rabbit", id, "SUCCESS")).toMatchObject({ attempt: 2 });
});

it("where others have the right time", async () => {
  const cluster = await startVirtualCluster({
    rabbit: {},
    otter: { types: ["plain"] },
    badger: { types: ["plain"] },
  });
  const id = await failAhead(cluster);
  await cluster.reaches("otter", id, "SCHEDULED");
  expect(await cluster.reaches("otter", id, "SUCCESS")).toMatchObject({ attempt: 2 });
});

it("where the only node that can go on is behind", async () => {
  const cluster = await startVirtualCluster({
    rabbit: {},
    otter: { types: ["plain"] },
    badger: { types: ["plain"] },
  });
  const { id } = await cluster.submit("rabbit", 0, stubborn);
  cluster.machines.rabbit.clock.set(-anHourMs);
  expect(await cluster.reaches("rabbit", id, "SUCCESS")).toMatchObject({ attempt: 2 });
});

it("where two nodes differ", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { id } = await cluster.submit("rabbit", 0, stubborn);
  cluster.machines.rabbit.clock.set(10_000);
  // The first attempt ends after half a second.
  await cluster.pass(2_900);
  expect(await cluster.ask("otter", (control) => control.find(id))).toMatchObject({ attempt: 1 });
  expect(await cluster.reaches("otter", id, "SUCCESS")).toMatchObject({ attempt: 2 });
});
