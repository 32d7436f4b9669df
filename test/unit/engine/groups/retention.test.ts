/**
 * Goal: a group and its members are kept and deleted together, and never while a task needs them.
 * Method: whole engines in virtual time. Clocks are set days ahead.
 */
import { describe, expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { after, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { weekly } from "../../../support/retention.ts";

const day = 86_400_000;

test("members stay as long as their group, and leave with it", async () => {
  const { script, job, ended, at, age, members, pass, started } = await startGroupCluster(
    trio,
    weekly,
  );
  script["work/2"] = { runMs: 2_000 };
  const group = await job("work", range(3, { maxParallel: 1 }));
  await started("work/2");
  await at((control) => control.pause(group.id));
  await pass(5_000);
  await age(8);
  await at((control) => control.resume(group.id));
  expect((await ended(group)).group.succeeded).toBe(3);
  await age(12);
  for (const node of trio) expect(await members(group, {}, node)).toHaveLength(3);
  await age(16);
  for (const node of trio) {
    expect(await at((control) => control.count({ members: true }), node)).toBe(0);
  }
});

test("an array that waits for days keeps its file of items", async () => {
  const { job, at, age, ended, runsOf } = await startGroupCluster(trio, weekly);
  const blob = await at((control) => control.upload(ReadableStream.from([Buffer.from("a\nb\n")])));
  const gate = await job("gate", { tags: ["nowhere"] });
  const group = await job("work", {
    files: [{ path: "items.txt", ...blob }],
    array: { items: { kind: "file", path: "items.txt" } },
    ...after("always", gate),
  });
  await age(8);
  await at((control) => control.cancel(gate.id));
  expect([(await ended(group)).state, runsOf("work").length]).toEqual(["SUCCESS", 2]);
});

describe("a key that is used again", () => {
  const fields = { key: "weekly", outputs: ["out"] };

  async function expectOnlyNewMembers({ script, job, started, read, members, pass }) {
    script.work = { files: { out: "new" } };
    const group = await job("work", { ...fields, ...range(2) });
    await job("join", after("success", group));
    const join = await started("join");
    const inputs = await Promise.all([1, 2, 3].map((n) => read(join, `inputs/work/${n}/out`)));
    expect(inputs).toEqual(["new", "new", undefined]);
    await pass(1_000);
    for (const node of trio) expect(await members(group, {}, node)).toHaveLength(2);
  }

  async function withOldGroup() {
    const cluster = await startGroupCluster(trio, weekly);
    cluster.script.work = { files: { out: "old" } };
    const old = await cluster.ended(await cluster.job("work", { ...fields, ...range(3) }));
    await cluster.pass(1_000);
    return { ...cluster, old };
  }

  test("right after its retention has no members of the old group", async () => {
    const cluster = await withOldGroup();
    for (const { clock } of Object.values(cluster.machines)) clock.set(8 * day);
    await cluster.pass(5_000);
    await expectOnlyNewMembers(cluster);
  });

  test("while a node is down has no members of the old group on that node", async () => {
    const cluster = await withOldGroup();
    cluster.machines.badger.killDaemon();
    await cluster.age(8);
    const group = await cluster.ended(await cluster.job("work", { ...fields, ...range(2) }));
    await cluster.start("badger");
    await cluster.pass(20_000);
    for (const node of trio) expect(await cluster.members(group, {}, node)).toHaveLength(2);
  });
});

test("a schedule keeps a run while a task waits for it", async () => {
  const { script, at, job, pass, ended } = await startGroupCluster();
  script.tick = { runMs: 1_000 };
  const task = { type: "plain", environment: { LABEL: "tick" }, tags: [], files: [] };
  const definition = { ...scheduleDefaults, when: "@every 5s", keepRuns: 1, task };
  await at((control) => control.setSchedule("job", { definition }, "test"));
  const [run] = await at((control) => control.runSchedule("job", "test"));
  const next = await job("next", after("success", run));
  await at((control) => control.pause(next.id));
  await pass(30_000);
  await at((control) => control.resume(next.id));
  expect((await ended(next)).state).toBe("SUCCESS");
});
