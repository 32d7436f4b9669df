/** Goal: one owner's backlog does not hold up another's tasks. Method: clusters in virtual time. */
import { expect, it } from "vitest";

import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const [one, two] = [{ owner: "one" }, { owner: "two" }];

async function start(names = ["rabbit"], member = {}) {
  const cluster = await startGroupCluster(names, { slots: 1, ...member });
  cluster.script.a = cluster.script.b = { runMs: 1_000 };
  async function queue(name, count, fields) {
    let task;
    for (let index = 0; index < count; index += 1) task = await cluster.job(name, fields);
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
    capacity: { amounts: { seats: 4 }, gpus: [] },
  });
  script.service = { runMs: 600_000 };
  await job("service", two);
  await queue("a", 12, { ...one, resources: { seats: 1 } });
  await job("b", { ...two, resources: { seats: 4 } });
  await pass(10_000);
  expect(order()).toBe("saaaabaaaaaaaa");
});
