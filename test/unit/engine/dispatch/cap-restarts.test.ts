/** Goal: `gpus_per_owner` holds while daemons restart. Method: clusters in virtual time. */
import { expect, it } from "vitest";

import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const gpus = (count) => ({
  owner: "ada",
  resources: readResources({ gpus: count }, "task", expect.unreachable),
});
const node = { slots: 4, capacity: { amounts: { gpus: 2 }, gpus: ["0", "1"] } };
const cap = { gpusPerOwner: 2 };
const minute = 60_000;

async function start(member = cap, byName = {}) {
  const cluster = await startGroupCluster(trio, { ...node, ...member }, byName);
  cluster.script.long = cluster.script.more = { runMs: 60 * minute };
  return cluster;
}

const stops = {
  stop: (machine) => machine.stopDaemon(false),
  crash: (machine) => machine.killDaemon(),
};

it.each([
  ["stop", "every node", cap, {}],
  ["crash", "every node", cap, {}],
  ["stop", "one node", {}, { otter: cap }],
])("holds through a %s of each daemon, if %s has it", async (how, _, member, byName) => {
  const { job, pass, machines, runs, ...cluster } = await start(member, byName);
  await job("long", { ...gpus(1), ...range(6) });
  await pass(3_000);
  for (const names of [...trio.map((name) => [name]), trio.slice(1), trio]) {
    for (const name of names) stops[how](machines[name]);
    await pass(45_000);
    for (const name of names) {
      await cluster.start(name);
      await pass(5_000);
    }
    expect(runs).toHaveLength(2);
  }
});

it.each(["plain", "pooled"])(
  "frees the share after a long absence, for a %s task",
  async (type) => {
    const { job, find, apply, pass, started, machines } = await start();
    await apply("pooled", 'command = "true"\n[concurrency]\nlimit = 2');
    await job("long", { ...gpus(1), tags: ["otter"], onLost: "hold" });
    await started("long");
    await pass(1_000);
    machines.otter.cutPower();
    const task = await job("next", { ...gpus(2), type });
    await pass(9 * minute);
    expect(await find(task)).toMatchObject({
      state: "WAITING",
      cause: "gpu-cap",
      reason: expect.stringMatching(/holds 1 GPU.*otter.*unreachable.*1m/),
    });
    await pass(2 * minute);
    expect((await find(task)).state).toBe("SUCCESS");
  },
);

it("counts the tasks that started while the node was down, before it starts one", async () => {
  const { job, pass, started, machines, runsOf, script, ...cluster } = await start();
  script.busy = { runMs: 10_000 };
  await job("busy", { ...gpus(2), owner: "bob", tags: ["otter"] });
  await started("busy");
  await job("long", { ...gpus(2), tags: ["otter"] });
  await pass(1_000);
  machines.otter.stopDaemon(false);
  await pass(10_000);
  await job("noise", range(300));
  await job("more", gpus(2));
  await started("more");
  await pass(30_000);
  for (const name of ["rabbit", "badger"]) cluster.weather.slow(name, "otter", 150);
  await cluster.start("otter");
  await pass(40_000);
  expect(runsOf("long")).toHaveLength(0);
});

it("holds while a node stores a peer's claim", async () => {
  const { job, pass, machines, runs } = await start();
  const first = await job("more", { ...gpus(2), tags: ["badger"] });
  await pass(3_000);
  await job("long", { ...gpus(2), tags: ["otter"] });
  await job("long", { ...gpus(2), tags: ["rabbit"] });
  await pass(3_000);
  machines.rabbit.disk().slowness = 50;
  void machines.badger.ask((control) => control.cancel(first.id));
  await pass(15_000);
  expect(runs.map((run) => run.node)).toEqual(["badger", "otter"]);
});

it("holds if a node gets room while its disk delays the news of a later task's claim", async () => {
  const { job, pass, machines, runsOf, script } = await start();
  script.first = { runMs: 10_000 };
  script.second = { runMs: 10_200 };
  await Promise.all([
    job("first", { ...gpus(2), owner: "bob", tags: ["otter"] }),
    job("second", { ...gpus(2), owner: "cy", tags: ["rabbit"] }),
  ]);
  await pass(1_000);
  await job("long", { ...gpus(2), tags: ["rabbit"] });
  await job("long", { ...gpus(2), tags: ["otter"] });
  await pass(8_000);
  machines.rabbit.disk().syncMs = () => 1_000;
  await pass(30_000);
  expect(runsOf("long")).toHaveLength(1);
});
