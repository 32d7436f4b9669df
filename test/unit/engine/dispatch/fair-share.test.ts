/** Goal: one owner's backlog does not hold up another's tasks. Method: clusters in virtual time. */
import { expect, it, vi } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { createFairShare } from "../../../../src/engine/dispatch/fair-share.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const [one, two] = [{ owner: "one" }, { owner: "two" }];

async function start(names = ["rabbit"], member = {}) {
  const cluster = await startGroupCluster(names, { slots: 1, ...member });
  cluster.script.a = cluster.script.b = { runMs: 1_000 };
  async function queue(name, count, fields) {
    let task;
    for (let index = 0; index < count; index += 1) {
      // Tasks of the same millisecond are ordered by their ids.
      await cluster.pass(1);
      task = await cluster.job(name, fields);
    }
    return task;
  }
  const order = () => cluster.runs.map(({ label }) => label[0]).join("");
  return { ...cluster, queue, order };
}

it.each([
  ["takes turns on one slot", {}, two, "ababaa", 3],
  ["goes by age with one owner", {}, one, "aaaabb", 5],
  ["goes by age if it is off", { fairShare: false }, two, "aaaabb", 5],
  ["yields to a higher priority", {}, { ...two, priority: 1 }, "abbaaa", 2],
  ["does not help a lower priority", {}, { ...two, priority: -1 }, "aaaabb", 5],
])("%s, as `why` predicts", async (_, member, fields, expected, place) => {
  const { queue, order, pass, at } = await start(["rabbit"], member);
  await queue("a", 4, one);
  const { id } = await queue("b", 2, fields);
  expect((await at((control) => control.why(id))).queue.place).toBe(place);
  await pass(10_000);
  expect(order()).toBe(expected);
});

it("gives a second array half of three nodes, although its tasks are shorter", async () => {
  const { job, pass, runsOf, script, ended } = await start(trio, { slots: 2 });
  script.b = { runMs: 300 };
  await job("a", { ...one, ...range(5_000) });
  await pass(3_000);
  const single = await ended(await job("c", two));
  expect(runsOf("c")[0].startedAt - Date.parse(single.createdAt)).toBeLessThan(2_000);
  await job("b", { ...two, ...range(5_000) });
  const before = runsOf("a").length;
  await pass(20_000);
  const [a, b] = [runsOf("a").length - before, runsOf("b").length * 0.3];
  expect(Math.abs(b / (a + b) - 0.5)).toBeLessThan(0.1);
});

it("applies to the steps of a workflow", async () => {
  const { queue, workflow, order, ended } = await start();
  await queue("a", 20, one);
  await ended(
    await workflow('[steps.x]\ncommand = "b"\n[steps.y]\ncommand = "b"\nneeds = ["x"]', two),
  );
  expect(order()).toMatch(/^a{1,3}ba?ba?$/);
});

it("shares the permits of a pool", async () => {
  const { queue, apply, order, pass } = await start(["rabbit"], { slots: 4 });
  await apply("alone", 'command = "x"\n[concurrency]\nlimit = 1');
  await queue("a", 4, { ...one, type: "alone" });
  await queue("b", 2, { ...two, type: "alone" });
  await pass(15_000);
  expect(order()).toBe("ababaa");
});

it("lets a gang gather its slots, although its owner already holds some", async () => {
  const { job, ended, runsOf } = await start(trio);
  await job("a", { ...one, ...range(5_000) });
  expect(await ended(await job("b", { ...two, gang: 3 }))).toMatchObject({ state: "SUCCESS" });
  expect(runsOf("a").length).toBeLessThan(100);
});

it("starts a large task for which it has drained, although its owner runs more", async () => {
  const { job, queue, script, order, pass } = await start(["rabbit"], {
    slots: 8,
    capacity: { amounts: { seats: 5 }, gpus: [] },
  });
  script.service = { runMs: 600_000 };
  await job("service", { ...two, resources: { seats: 1 } });
  await queue("a", 12, { ...one, resources: { seats: 1 } });
  await job("b", { ...two, resources: { seats: 4 } });
  await pass(10_000);
  expect(order()).toBe("saaaabaaaaaaaa");
});

const twoGpus = { slots: 16, capacity: { amounts: { gpus: 2, license: 1 }, gpus: ["a", "b"] } };
const needing = (gpus) => ({ resources: readResources({ gpus }, "task", expect.unreachable) });

it.each([
  [1, 1],
  [0.25, 0.25],
  [0.25, 1],
  [0.25, 2],
  [2, 0.25],
])("serves two backlogs that need %d and %d GPUs", async (first, second) => {
  const { job, pass, runs, runsOf } = await start(["rabbit"], twoGpus);
  await job("a", { ...one, ...needing(first), ...range(200) });
  await pass(2_000);
  await job("b", { ...two, ...needing(second), ...range(200) });
  runs.length = 0;
  await pass(20_000);
  expect(Math.min(runsOf("a").length, runsOf("b").length)).toBeGreaterThan(7);
});

it.each([
  ["a GPU", needing(1)],
  ["a licence", { resources: { license: 1 } }],
  ["a permit", { type: "alone" }],
])("gives %s to an owner who runs many other tasks", async (_, fields) => {
  const { job, apply, pass, script, runsOf } = await start(["rabbit"], twoGpus);
  await apply("alone", 'command = "x"\n[concurrency]\nlimit = 1');
  script.service = { runMs: 600_000 };
  await job("service", { ...two, ...range(3) });
  await job("a", { ...one, ...fields, ...range(200) });
  await pass(2_000);
  await job("b", { ...two, ...fields });
  await pass(10_000);
  expect(runsOf("b")).toHaveLength(1);
});

it.each([
  ["GPUs", needing(2)],
  ["permit", { type: "alone" }],
])("keeps no %s for a task that is behind its owner's backlog", async (_, fields) => {
  const { queue, apply, pass, script, runsOf } = await start(["rabbit"], { ...twoGpus, slots: 3 });
  await apply("alone", 'command = "x"\n[concurrency]\nlimit = 1');
  script.c = { runMs: 1_000 };
  await queue("c", 60, two);
  await queue("a", 3, { ...one, ...fields });
  await queue("b", 3, { ...two, ...fields });
  await pass(14_000);
  expect([runsOf("a").length, runsOf("b").length]).toEqual([3, 3]);
});

it("shares the claims ahead for very short tasks", { tags: "smoke" }, async () => {
  const { job, pass, script, machines } = await start(["rabbit"], { slots: 2 });
  machines.rabbit.disk().directoryMs = () => 0.5;
  const starts = vi.spyOn(machines.rabbit.keeper(), "start");
  script.a = script.b = { runMs: 2 };
  await job("a", { ...one, ...range(5_000) });
  while (starts.mock.calls.length < 100) await pass(20);
  await job("b", { ...two, ...range(5_000) });
  // The second array needs about 200 starts to catch up. After that, half are claimed ahead.
  while (starts.mock.calls.length < 900) await pass(20);
  const last = starts.mock.calls.slice(-500).map(([request]) => request);
  expect(last.filter(({ maxRunning }) => maxRunning).length / last.length).toBeGreaterThan(0.45);
  const second = last.filter(({ environment }) => environment.LABEL === "b");
  expect(Math.abs(second.length / last.length - 0.5)).toBeLessThan(0.1);
});

it("gives an owner several slots in a row, until the shares are equal", async () => {
  const { queue, script, order, pass } = await start(["rabbit"], { slots: 4 });
  script.service = { runMs: 600_000 };
  await queue("service", 2, one);
  await queue("a", 4, one);
  await queue("b", 2, two);
  await pass(5_000);
  expect(order()).toBe("ssaabbaa");
});

it("keeps no slot idle for an owner whose tasks cannot run", async () => {
  const { queue, order, pass } = await start(["rabbit"], twoGpus);
  await queue("b", 1, { ...two, tags: ["nowhere"] });
  await queue("b", 1, { ...two, ...needing(8) });
  await queue("a", 16, one);
  await pass(500);
  expect(order()).toBe("a".repeat(16));
});

it("lists a pool's waiting tasks in turns", async () => {
  const { queue, apply, at, pass } = await start();
  await apply("alone", 'command = "x"\n[concurrency]\nlimit = 1');
  await queue("a", 4, { ...one, type: "alone" });
  await queue("b", 2, { ...two, type: "alone" });
  await pass(300);
  const { waiters } = await at((control) => control.pool("alone"));
  expect(waiters.map(({ name }) => name).join("")).toBe("babaa");
});

it("remembers the turns of only the most recent owners", () => {
  const replica = { onReplaced() {}, rows: { bucket: () => [] } };
  const members = { onChange() {} };
  const workers = { groups: () => [] };
  const fairShare = createFairShare({ options: {}, replica, members, workers });
  for (let number = 0; number < 5_000; number += 1) {
    fairShare.tookTurn(`token-${number}`, "gpus");
    if (number % 100 === 0) fairShare.tookTurn("regular", "gpus");
  }
  const shares = fairShare.shares();
  for (const { lastTurn } of [shares, shares.within.get("gpus")]) {
    expect(lastTurn.size).toBe(limits.ownerTurnsMax);
    expect(["regular", "token-4999"].filter((owner) => !lastTurn.has(owner))).toEqual([]);
  }
});
