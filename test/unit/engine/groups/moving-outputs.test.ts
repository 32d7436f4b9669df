/**
 * Goal: a large output crosses the network once, and has a copy on a machine that stays on.
 * Method: clusters in virtual time, whose machines report each large file that they receive. Each
 * case runs several times, because hashes break the ties between nodes.
 * @module-tag smoke
 */
import { expect, test } from "vitest";

import { createTransfers, largeBytes } from "../../../sim/host/sim-transfers.ts";
import { createChance } from "../../../support/chance.ts";
import { after, mostAtOnce, range, startGroupCluster } from "../../../support/group-cluster.ts";

const names = ["rabbit", "otter", "badger", "heron", "stoat"];
const rounds = 6;

async function start(byName = {}) {
  const received: string[] = [];
  const members = names.map((name) => {
    const watch = { received: () => received.push(name), forwarded() {} };
    const transfers = createTransfers(createChance(7), watch);
    const capacity = { amounts: { cpus: 4_000 }, gpus: [] };
    return [name, { transfers, capacity, ...byName[name] }];
  });
  const lab = await startGroupCluster(names, {}, Object.fromEntries(members));
  lab.script["make"] = {
    compute: ({ BLANKET_TASK_ID: id }) => ({ big: id.repeat(largeBytes / 16) }),
  };
  /** For each round, the nodes that received an output. */
  async function receivers(submit) {
    const all = [];
    while (all.length < rounds) {
      expect((await lab.ended(await submit())).state).toBe("SUCCESS");
      all.push(received.splice(0));
      await lab.pass(5_000);
    }
    return all;
  }
  async function receiversIn(toml: string) {
    await lab.apply("flow", toml);
    return receivers(() => lab.submit({ type: "flow" }));
  }
  return { lab, receivers, receiversIn };
}

function twoSteps(make: string, use: string): string {
  return `[steps.make]\ncommand = "make"\noutputs = ["big"]\n${make}
[steps.use]\ncommand = "use"\nneeds = ["make"]\n${use}`;
}

const always = (value) => Array.from({ length: rounds }, () => value);
const counts = (all) => all.map(({ length }) => length);
const onOtter = 'tags = ["otter"]';

test("the second copy goes to the only node that can run the next step", async () => {
  const { receiversIn } = await start();
  expect(await receiversIn(twoSteps(onOtter, 'tags = ["heron"]'))).toEqual(always(["heron"]));
});

test.each([
  ["needs only a slot", ""],
  ["needs CPUs", "resources = { cpus = 2 }"],
])("a step that %s runs where a copy is", async (_what, use) => {
  const { receiversIn } = await start();
  expect(counts(await receiversIn(twoSteps(onOtter, use)))).toEqual(always(1));
});

test("the copy goes to the node into which a GPU step will be packed", async () => {
  const withGpus = (...gpus) => ({ capacity: { amounts: { gpus: gpus.length }, gpus } });
  const { receiversIn } = await start({
    badger: withGpus("a", "b", "c"),
    heron: withGpus("d"),
    stoat: withGpus("e", "f"),
  });
  const toml = twoSteps(onOtter, "resources = { gpus = 1 }");
  expect(await receiversIn(toml)).toEqual(always(["heron"]));
});

test("the copy avoids a node that has no room for the next step", async () => {
  const able = (name) => ({ tags: [name, "able"], slots: 1 });
  const { lab, receiversIn } = await start({ heron: able("heron"), stoat: able("stoat") });
  lab.script["long"] = { runMs: 3_600_000 };
  await lab.job("long", { tags: ["heron"] });
  await lab.started("long");
  expect(await receiversIn(twoSteps(onOtter, 'tags = ["able"]'))).toEqual(always(["stoat"]));
});

test.each([
  ["joins them", ""],
  ["follows them", 'each = { follow = "make" }'],
])("each output of an array moves once to a step that %s", async (_what, use) => {
  const { receiversIn } = await start();
  const toml = twoSteps('each = ["a", "b", "c", "d", "e", "f"]', use);
  expect(counts(await receiversIn(toml))).toEqual(always(6));
});

test("the outputs of two steps move once to the step that needs both", async () => {
  const { receiversIn } = await start();
  const other = '[steps.other]\ncommand = "make"\noutputs = ["big"]\ntags = ["badger"]';
  const toml = twoSteps(onOtter, other).replace('["make"]', '["make", "other"]');
  expect(counts(await receiversIn(toml))).toEqual(always(2));
});

test("members that share an input also run on the nodes that lack it", async () => {
  const { lab } = await start();
  lab.script["use"] = { runMs: 60_000 };
  await lab.ended(await lab.workflow(twoSteps(onOtter, 'array = "1-10"')));
  expect(mostAtOnce(lab.runsOf("use"))).toBe(10);
});

test.each([
  ["on another node", { tags: ["heron"] }],
  ["on any node", {}],
  ["with CPUs", { resources: { cpus: 2_000 } }],
])("a dependent %s gets an output in one move", async (_what, fields) => {
  const { lab, receivers } = await start();
  lab.script["make"] = { ...lab.script["make"], runMs: 5_000 };
  const all = await receivers(async () => {
    const make = await lab.job("make", { tags: ["otter"], outputs: ["big"] });
    return lab.job("use", { ...after("success", make), ...fields });
  });
  expect(counts(all)).toEqual(always(1));
});

test("the dependent of an array gets each output in one move", async () => {
  const { lab, receivers } = await start();
  lab.script["make"] = { ...lab.script["make"], runMs: 5_000 };
  const all = await receivers(async () => {
    const make = await lab.job("make", { ...range(6), outputs: ["big"] });
    return lab.job("use", after("success", make));
  });
  expect(counts(all)).toEqual(always(6));
});

test("a server copies its output straight to a desktop that sleeps", async () => {
  const { receiversIn } = await start({ heron: { sleeps: true } });
  expect(await receiversIn(twoSteps(onOtter, 'tags = ["heron"]'))).toEqual(always(["heron"]));
});

test("a desktop's output goes to a machine that stays on, even if it must move twice", async () => {
  const { receiversIn } = await start({ otter: { sleeps: true }, heron: { sleeps: true } });
  const all = await receiversIn(twoSteps(onOtter, 'tags = ["heron"]'));
  expect(all).toEqual(always([expect.stringMatching(/rabbit|badger|stoat/), "heron"]));
});
