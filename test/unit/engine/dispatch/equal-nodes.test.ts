/**
 * Goal: equal nodes share the work, and mind neither frames that come twice nor new addresses.
 * Method: three whole engines in virtual time, whose keepers count the commands that they start.
 */
import { beforeEach, expect, it } from "vitest";

import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

const names = ["rabbit", "otter", "badger"] as const;
let cluster: VirtualCluster<(typeof names)[number]>;

beforeEach(async () => {
  cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
});

it("more tasks than one node has slots for are spread evenly", async () => {
  await runTasks(60);
  const starts = names.map(cluster.starts);
  expect(Math.max(...starts) - Math.min(...starts)).toBeLessThanOrEqual(3);
});

it("a repeated frame changes nothing", async () => {
  cluster.weather.mishaps.repeated = 0.5;
  await runTasks(30);
  await cluster.pass(60_000);
  expect(names.reduce((sum, name) => sum + cluster.starts(name), 0)).toBe(30);
  for (const name of names) {
    expect(cluster.machines[name].metrics().counted("records_conflicting_total")).toBe(0);
  }
  await expectWhole();
});

it.each([
  ["while they run", false],
  ["at a restart", true],
])("all get new addresses one by one %s, and find each other", async (_when, isRestarted) => {
  for (const name of names) {
    if (isRestarted) cluster.machines[name].killDaemon();
    cluster.move(name);
    await cluster.start(name);
    await cluster.pass(30_000);
  }
  await expectWhole();
  await runTasks(1);
});

it("one that is stopped in order is known to have said goodbye", async () => {
  cluster.machines.otter.stopDaemon(false);
  await cluster.pass(5_000);
  const otter = await cluster.ask("rabbit", (control) => control.node("otter"));
  expect(otter).toMatchObject({ state: "left", evidence: "goodbye" });
});

/** Hands them all to one node, and waits until each node shows them as run once. */
async function runTasks(count: number): Promise<void> {
  const ids: string[] = [];
  while (ids.length < count) ids.push((await cluster.submit("rabbit", 2_000)).id);
  for (const name of names) {
    for (const id of ids) expect((await cluster.reaches(name, id, "SUCCESS")).attempt).toBe(1);
  }
}

/** Each hears both others, and has the same tasks. */
async function expectWhole(): Promise<void> {
  const other = { evidence: "heard", lag: 0 };
  for (const name of names) {
    const nodes = await cluster.ask(name, (control) => control.nodes());
    expect(nodes).toMatchObject([{ name }, other, other]);
  }
}
