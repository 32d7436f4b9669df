/**
 * Goal: a preemptible task that has outlived `timeout_max` makes way for everybody.
 * Method: clusters in virtual time.
 */
import { describe, expect, it } from "vitest";

import { overdueFeature, supportedFeatures } from "../../../../src/core/features.ts";
import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const limitMs = 20_000;
const gpus = (count) => ({ resources: readResources({ gpus: count }, "task", expect.unreachable) });
const node = { slots: 2, timeoutMsMax: limitMs, capacity: { amounts: { gpus: 1 }, gpus: ["0"] } };
const hog = { preemptible: true, timeoutMs: 0 };
const card = { ...gpus(1), tags: ["otter"] };
const permit = { type: "single" };

async function start(names = trio, member = {}) {
  const cluster = await startGroupCluster(names, { ...node, ...member });
  const { at, apply, script, runs, find } = cluster;
  script.ada = script.bob = { runMs: 1e9 };
  await apply("single", 'command = "true"\n[concurrency]\nlimit = 1');
  await apply("pair", 'command = "true"\n[concurrency]\nlimit = 2');
  async function person(user) {
    const request = { name: user, scope: "submit", user };
    const { token } = await at((control) => control.createAccessToken(request, "x"));
    return async (fields, label = user) => {
      const task = { type: "plain", tags: [], files: [], environment: { LABEL: label }, ...fields };
      const submitted = await at((control) =>
        control.actingAs(control.bearerOf(token), control).submit(task, "x"),
      );
      await cluster.pass(2_000);
      return submitted.task;
    };
  }
  async function preemptions() {
    const attempts = [];
    for (const id of new Set(runs.map((run) => run.id)))
      attempts.push(...(await find({ id })).attempts);
    return attempts.filter(({ cause }) => cause === "preempted").length;
  }
  const labels = () => runs.map(({ label }) => label.split("/")[0]);
  return { ...cluster, labels, preemptions, ada: await person("ada"), bob: await person("bob") };
}

describe.each([
  ["a card", card, {}],
  ["a slot", { tags: ["otter"] }, { slots: 1 }],
  ["a permit", permit, {}],
  ["a permit and a card", { ...permit, ...card }, {}],
])("an overdue task with %s", (_, needs, member) => {
  it("makes way for a lower priority, despite its owner's backlog", async () => {
    const { ada, bob, pass, labels, ended, preemptions } = await start(trio, member);
    await ada({ ...hog, ...needs, priority: 9, ...range(3) });
    const task = await bob(needs, "quick");
    await pass(limitMs - 6_000);
    expect(labels()).toEqual(["ada"]);
    expect((await ended(task)).state).toBe("SUCCESS");
    await pass(10_000);
    expect(labels()).toEqual(["ada", "quick", "ada"]);
    expect(await preemptions()).toBe(1);
  });

  it.each([0, 9])("and priority %d takes turns with another owner's", async (priority) => {
    const { ada, bob, pass, labels, runs, find } = await start(trio, member);
    const first = await ada({ ...hog, ...needs, priority });
    await bob({ ...hog, ...needs });
    await pass(3.5 * limitMs);
    expect(labels()).toEqual(["ada", "bob", "ada", "bob"]);
    const turnsMs = runs.slice(1).map((run, index) => run.startedAt - runs[index].startedAt);
    expect(Math.min(...turnsMs)).toBeGreaterThanOrEqual(limitMs);
    expect((await find(first)).reason).toContain("timeout_max");
  });

  it("runs on while only its owner's preemptible tasks wait", async () => {
    const { ada, pass, labels } = await start(trio, member);
    await ada({ ...hog, ...needs, ...range(3) });
    await pass(3 * limitMs);
    expect(labels()).toEqual(["ada"]);
  });
});

it("keeps the owner's cap for a gang while its victims give up their permits", async () => {
  const member = {
    slots: 4,
    gpusPerOwner: 2,
    capacity: { amounts: { gpus: 2 }, gpus: ["0", "1"] },
  };
  const { ada, bob, pass, labels, script } = await start(["rabbit", "otter"], member);
  script.deaf = { runMs: 1e9, isDeaf: true };
  script.gang = script.later = { runMs: 60_000 };
  await ada({ ...hog, type: "pair", killGraceMs: 4_000, ...range(2) }, "deaf");
  await bob({ ...gpus(1), type: "pair", gang: 2 }, "gang");
  await pass(limitMs - 2_500);
  await bob(gpus(1), "later");
  await pass(10_000);
  expect(labels()).toEqual(["deaf", "deaf", "gang", "gang"]);
});

it("keeps a freed place for a gang until its slowest victim has stopped", async () => {
  const { ada, bob, pass, labels, script } = await start(["rabbit", "otter"]);
  script.deaf = { runMs: 1e9, isDeaf: true };
  await ada({ ...hog, ...gpus(1), priority: 9, tags: ["rabbit"] });
  await ada({ ...hog, ...card, priority: 9, killGraceMs: 150_000 }, "deaf");
  await bob({ ...gpus(1), gang: 2 }, "quick");
  await pass(limitMs + 160_000);
  expect(labels().slice(0, 4)).toEqual(["ada", "deaf", "quick", "quick"]);
});

it("lets two owners swap their places on one node", async () => {
  const capacity = { amounts: { gpus: 1, cpus: 1_000 }, gpus: ["0"] };
  const cpu = { resources: { cpus: 1_000 } };
  const { ada, bob, pass, runs } = await start(["rabbit"], { capacity, slots: 4 });
  await ada({ ...hog, ...gpus(1) });
  await bob({ ...hog, ...cpu });
  await ada({ ...hog, ...cpu });
  await bob({ ...hog, ...gpus(1) });
  await pass(limitMs);
  expect(runs).toHaveLength(4);
});

it("never stops an admin's task for a preemptible one", async () => {
  const { job, bob, pass, started, labels } = await start();
  await job("ada", { ...hog, ...card });
  await started("ada");
  await bob({ ...hog, ...card });
  await pass(2 * limitMs);
  expect(labels()).toEqual(["ada"]);
});

it("gives the end of the limit as the latest start", async () => {
  const { ada, bob, at, runs, pass } = await start();
  const first = await ada({ ...hog, ...card });
  const { id } = await bob({ ...hog, ...card });
  await pass(2_000);
  const { keptRoom } = await at((control) => control.why(id));
  const dueAt = runs[0].startedAt + limitMs;
  expect(Math.abs(Date.parse(keptRoom.nodes[0].blockers[0].deadline) - dueAt)).toBeLessThan(500);
  await pass(limitMs);
  expect(runs[1].startedAt).toBeLessThan(Date.parse(keptRoom.startsBy));
  await pass(2_000);
  expect((await at((control) => control.why(first.id))).keptRoom.startsBy).not.toBeNull();
});

it("passes over a node whose release does not stop such a task", async () => {
  const { ada, bob, machines, pass, runs, ...cluster } = await start();
  machines.otter.killDaemon();
  machines.otter.install(supportedFeatures.filter((feature) => feature !== overdueFeature));
  await cluster.start("otter");
  await pass(5_000);
  await ada({ ...hog, type: "pair", tags: ["otter"] });
  const victim = await ada({ ...hog, type: "pair", tags: ["badger"] });
  await cluster.ended(await bob({ type: "pair" }, "quick"));
  await pass(10_000);
  expect(runs.slice(3).map(({ id }) => id)).toEqual([victim.id]);
});

describe("for a permit", () => {
  it("stops one holder for one task", async () => {
    const { ada, bob, pass, ended, preemptions, script } = await start();
    script.ada = { runMs: 1e9, isDeaf: true };
    for (const name of ["otter", "badger"]) await ada({ ...hog, type: "pair", tags: [name] });
    await pass(limitMs);
    await ended(await bob({ type: "pair" }, "quick"));
    await pass(15_000);
    expect(await preemptions()).toBe(1);
  });

  it("stops nothing for a task that has no place, but does for one behind it", async () => {
    const { ada, bob, job, pass, find, preemptions, script } = await start();
    script.admin = script.ada;
    await job("admin", card);
    await ada({ ...hog, ...permit, priority: 9 });
    await bob({ ...permit, ...card });
    await pass(2 * limitMs);
    expect(await preemptions()).toBe(0);
    const task = await bob(permit, "quick");
    await pass(1_000);
    expect([(await find(task)).state, await preemptions()]).toEqual(["SUCCESS", 1]);
  });

  it("stops nothing for an owner at the cap", async () => {
    const { ada, bob, job, pass, preemptions } = await start(trio, { gpusPerOwner: 1 });
    await job("bob", { ...card, owner: "bob" });
    await ada({ ...hog, ...permit });
    await bob({ ...permit, ...gpus(1) });
    await pass(2 * limitMs);
    expect(await preemptions()).toBe(0);
  });

  it("stops nothing for a task that is behind its owner's larger one at the cap", async () => {
    const capacity = { amounts: { gpus: 2 }, gpus: ["0", "1"] };
    const { ada, bob, job, pass, preemptions } = await start(trio, { gpusPerOwner: 2, capacity });
    await job("bob", { ...card, owner: "bob" });
    await ada({ ...hog, ...permit });
    await bob(gpus(2));
    await bob({ ...permit, ...gpus(1) });
    await pass(2 * limitMs);
    expect(await preemptions()).toBe(0);
  });

  it("stops holders for a gang only once that frees all of its permits", async () => {
    const { ada, bob, pass, ended, preemptions } = await start();
    await ada({ ...hog, type: "pair", tags: ["otter"] });
    await pass(limitMs / 2);
    await ada({ ...hog, type: "pair", tags: ["badger"] });
    const gang = await bob({ type: "pair", gang: 2 }, "quick");
    await pass(limitMs - 6_000);
    expect(await preemptions()).toBe(0);
    expect((await ended(gang)).state).toBe("SUCCESS");
    expect(await preemptions()).toBe(2);
  });
});
