/**
 * Goal: voters that were started anew keep a lost attempt from being followed for as long as a
 * lease that they have forgotten may stand, and hardly longer; all nodes say so meanwhile.
 * Method: three whole engines in virtual time, whose machines all lose power while a task runs.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const names = ["rabbit", "otter", "badger"] as const;

async function afterPowerCut() {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  const { id } = await cluster.submit("rabbit", 600_000, { onLost: "rerun" });
  await cluster.reaches("rabbit", id, "RUNNING");
  for (const machine of Object.values(cluster.machines)) {
    machine.cutPower();
    machine.restorePower();
    machine.startDaemon();
  }
  const findAt = (name: (typeof names)[number]) => cluster.ask(name, (control) => control.find(id));
  return { cluster, id, findAt };
}

it("a task runs again within 3 s of the 20 that its voters wait", async () => {
  const { cluster, findAt } = await afterPowerCut();
  await cluster.pass(19_000);
  expect(await findAt("rabbit")).toMatchObject({ attempt: 1 });
  await cluster.pass(4_000);
  expect(await findAt("rabbit")).toMatchObject({ attempt: 2, state: "RUNNING" });
});

it.each(names)("until then %s shows it as held, not as running", async (name) => {
  const { cluster, findAt } = await afterPowerCut();
  await cluster.pass(5_000);
  expect(await findAt(name)).toMatchObject({
    state: "HELD",
    reason: "attempt 1 was lost; the task runs again once its lease expires",
  });
});

it("its end is told once, also where the daemons are started once more", async () => {
  const { cluster, findAt } = await afterPowerCut();
  await cluster.pass(5_000);
  const [told] = (await findAt("otter")).attempts;
  for (const name of names) cluster.machines[name].killDaemon();
  await cluster.start(...names);
  await cluster.pass(30_000);
  for (const name of names) {
    expect(await findAt(name)).toMatchObject({
      state: "RUNNING",
      attempts: [told, { attempt: 2 }],
    });
  }
});

it("it can be cancelled meanwhile", async () => {
  const { cluster, id, findAt } = await afterPowerCut();
  await cluster.pass(5_000);
  await cluster.ask("otter", (control) => control.cancel(id));
  await cluster.pass(30_000);
  expect(await findAt("rabbit")).toMatchObject({ attempt: 1, state: "STOPPED" });
});
