/**
 * Goal: no failure of a node stops a group, or starts or counts a member twice.
 * Method: whole engines in virtual time. test/sim mixes these faults at random.
 *
 * @module-tag smoke
 */
import { describe, expect, test } from "vitest";

import { outputsOf } from "../../../../src/core/output/referenced-files.ts";
import { after, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const fan = `[steps]
list = { command = "list" }
work = { command = "work", needs = ["list"], array = "1-12", max_parallel = 4 }
join = { command = "join", needs = ["work"] }`;

function isolate({ weather }, node: string): void {
  for (const other of trio.filter((each) => each !== node)) {
    weather.cut(node, other);
    weather.cut(other, node);
  }
}

describe.each(trio)("every step starts once", (victim) => {
  const faults = {
    "is killed": ({ machines }) => machines[victim].killDaemon(),
    "is cut off": (cluster) => isolate(cluster, victim),
  };
  test.each(Object.keys(faults))(`when ${victim} %s for a while`, async (fault) => {
    const cluster = await startGroupCluster();
    cluster.script.work = { runMs: 1_000 };
    const run = await cluster.workflow(fan);
    await cluster.started("work/5");
    faults[fault](cluster);
    await cluster.pass(40_000);
    cluster.weather.clear();
    await cluster.start(victim);
    for (const node of trio) await cluster.reaches(node, run.id, "SUCCESS");
    expect([cluster.runs.length, new Set(cluster.labels()).size]).toEqual([14, 14]);
  });
});

test("a workflow ends without the node that accepted it", async () => {
  const { apply, submit, machines, ended, runs } = await startGroupCluster();
  await apply("flow", `on_lost = "rerun"\n${fan}`);
  const run = await submit({ type: "flow" }, "rabbit");
  machines.rabbit.cutPower();
  expect((await ended(run, "otter")).state).toBe("SUCCESS");
  expect(new Set(runs.map(({ label }) => label)).size).toBe(14);
});

test("a dependent starts without the node that accepted it", async () => {
  const { script, job, machines, ended } = await startGroupCluster();
  script.first = { runMs: 3_000 };
  const next = await job("next", after("success", await job("first", { tags: ["otter"] })));
  machines.rabbit.cutPower();
  expect((await ended(next)).state).toBe("SUCCESS");
});

test("a submission that is cut short leaves all of a group or none of it", async () => {
  const { machines, pass, start, list, runsOf } = await startGroupCluster();
  const sizes = new Set();
  for (const delayMs of [undefined, 0, 1, 2, 4, 8, 16, 32, 64, 128]) {
    const name = `after-${delayMs}`;
    const submission = { type: "again", name, environment: { LABEL: name }, tags: [], files: [] };
    void machines.rabbit.ask((control) => control.submit({ ...submission, ...range(8) }, "test"));
    if (delayMs !== undefined) await pass(delayMs);
    machines.rabbit.killDaemon();
    await start("rabbit");
    await pass(15_000);
    const states = (await list({ name })).map(({ state }) => state);
    expect([states, runsOf(name).length]).toEqual(states.length > 0 ? [["SUCCESS"], 8] : [[], 0]);
    sizes.add(states.length);
  }
  expect(sizes).toEqual(new Set([0, 1]));
});

describe("a member that ends twice counts once", () => {
  test.each([
    ["again", { succeeded: 3, failed: 0 }],
    ["forget", { succeeded: 2, failed: 1 }],
  ])("if its node returns with a result (type %s)", async (type, counts) => {
    const cluster = await startGroupCluster(trio, { slots: 1 });
    const { script, job, ended, find, runs, runsOf, until, pass } = cluster;
    script.work = { runMs: 3_000 };
    const group = await job("work", { type, ...range(3) });
    const join = await job("join", after("always", group));
    await until("badger runs a member", async () => runs.some(({ node }) => node === "badger"));
    isolate(cluster, "badger");
    await ended(join);
    cluster.weather.clear();
    await pass(30_000);
    for (const node of trio) {
      expect((await find(group, node)).group).toMatchObject({ total: 3, waiting: 0, ...counts });
    }
    expect(runsOf("join")).toHaveLength(1);
    if (type !== "forget") return;
    // The late success is known by now, so the member must not run again.
    expect((await ended(await cluster.retry(group))).reason).toBe("3 succeeded");
    expect(runsOf("work")).toHaveLength(3);
  });
});

test("a group is HELD without a quorum, and goes on afterwards", async () => {
  const { job, machines, started, reaches, start, runs, script } = await startGroupCluster();
  script.work = { runMs: 1_000 };
  const group = await job("work", range(4, { maxParallel: 1 }));
  await started("work/2");
  machines.otter.killDaemon();
  machines.badger.killDaemon();
  await reaches("rabbit", group.id, "HELD");
  await start("otter", "badger");
  await reaches("rabbit", group.id, "SUCCESS");
  expect(runs).toHaveLength(4);
});

describe("with a node that lacks a required feature", () => {
  const requires = ["teleport"];

  /** badger lacks the feature, and is off. */
  async function startMixed() {
    const cluster = await startGroupCluster();
    const { rabbit, otter, badger } = cluster.machines;
    await cluster.apply("flow", fan);
    for (const machine of [rabbit, otter]) {
      machine.killDaemon();
      machine.install([...machine.features(), ...requires]);
      await cluster.start(machine.name);
      await cluster.pass(10_000);
    }
    badger.stopDaemon(false);
    await cluster.sees("rabbit", "badger", "left");
    return cluster;
  }

  test("arrays, workflows and dependents are refused, naming the node", async () => {
    const { start, pass, job, submit, list } = await startMixed();
    await start("badger");
    await pass(10_000);
    const plain = await job("plain");
    for (const fields of [range(2), { type: "flow" }, after("success", plain)]) {
      await expect(submit({ ...fields, requires })).rejects.toMatchObject({
        code: "FEATURE_UNSUPPORTED",
        details: { nodes: ["badger"] },
      });
    }
    expect(await list({ members: true })).toHaveLength(1);
  });

  test("work that was accepted while it was down ends without it", async () => {
    const { script, start, job, ended, runs } = await startMixed();
    script.work = { runMs: 3_000 };
    const work = await job("work", { ...range(20), requires });
    const next = await job("next", { ...after("success", work), requires });
    await start("badger");
    expect((await ended(next)).state).toBe("SUCCESS");
    expect(runs.filter(({ node }) => node !== "badger")).toHaveLength(21);
  });
});

test("a dependent waits for its inputs while both nodes that have them are down", async () => {
  const names = ["a", "b", "c", "d", "e"];
  const { machines, job, script, ended, find, pass, start } = await startGroupCluster(names);
  script["first"] = { files: { "out.txt": "data" } };
  const first = await ended(await job("first", { outputs: ["out.txt"] }));
  const { sha256 } = outputsOf(machines[first.node].disk().get("task", first.id));
  const has = await Promise.all(names.map((name) => machines[name].files().hasBlob(sha256)));
  const holders = names.filter((_, index) => has[index]);
  await pass(1_000);
  for (const name of holders) machines[name].killDaemon();
  await pass(10_000);
  const second = await job("second", after("success", first));
  await pass(10_000);
  expect((await find(second)).state).toMatch(/WAITING|CLAIMED|SCHEDULED/);
  await start(...holders);
  expect((await ended(second)).state).toBe("SUCCESS");
});
