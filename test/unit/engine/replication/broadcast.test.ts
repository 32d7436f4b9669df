/**
 * Goal: all nodes hear of a change within a second, and at once if they need it.
 * Method: whole engines in virtual time, of which too little passes for a comparison.
 */
import { expect, it } from "vitest";

import { createCrontabDriver } from "../../../../src/engine/drivers/crontab-driver.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it.each([{}, { key: "weekly" }])("a task with %j is news to all", async (fields) => {
  const cluster = await startVirtualCluster({
    rabbit: {},
    otter: {},
    badger: {},
    fox: {},
    hare: {},
  });
  await cluster.pass(10_000);
  const { id } = await cluster.submit("otter", 0, { ...fields, tags: ["nowhere"] });
  await cluster.pass(1_000);
  const machines = Object.values(cluster.machines);
  const unaware = machines.filter(({ disk }) => disk().get("task", id) === undefined);
  expect(unaware.map(({ name }) => name)).toEqual([]);
});

it("the node that should run a task is told directly, even if it does not vote on it", async () => {
  const voice = (message) => (message.kind === "news" ? undefined : message);
  const names = ["rabbit", "otter", "badger", "fox", "hare"];
  const cluster = await startVirtualCluster(
    Object.fromEntries(names.map((name) => [name, { voice, tags: [name] }])),
  );
  await cluster.pass(10_000);
  // A stalled disk would look like waiting for anti-entropy, which takes over a second.
  for (const machine of Object.values(cluster.machines)) {
    machine.disk().syncMs = () => 1;
    machine.disk().directoryMs = () => 1;
  }
  // A task has two voters besides its origin, so at least some of these runners do not vote.
  for (let round = 0; round < 3; round += 1) {
    for (const name of names.slice(1)) {
      await cluster.submit("rabbit", 0, { tags: [name] });
      await cluster.pass(500);
      expect(cluster.starts(name)).toBe(round + 1);
    }
    await cluster.pass(10_000);
  }
});

it("a node with a backlog sends fewer frames, even if a driver's workers are idle", async () => {
  let frames = 0;
  function voice(message) {
    if (message.kind === "news") frames += 1;
    return message;
  }
  // Every real node with slots has this driver.
  const drivers = (_clock, runner) => [createCrontabDriver(runner, "ada")];
  const cluster = await startVirtualCluster({ rabbit: { voice, drivers }, otter: {} });
  cluster.weather.delayMs = () => 1;
  for (const { disk } of Object.values(cluster.machines)) disk().syncMs = () => 1;
  async function framesFor(tasks) {
    frames = 0;
    for (let count = 0; count < tasks; count += 1) {
      await cluster.submit("rabbit", 60_000);
      await cluster.pass(10);
    }
    return frames;
  }
  expect(await framesFor(10)).toBeGreaterThanOrEqual(10);
  await framesFor(20);
  expect(await framesFor(20)).toBeLessThanOrEqual(10);
});

/** Nine nodes with quick links and disks, each with its name as a tag. */
async function startNine() {
  const frames = [];
  function voice(message) {
    if (message.kind === "news") frames.push(message);
    return message;
  }
  const names = "a b c d e f g h i".split(" ");
  const cluster = await startVirtualCluster(
    Object.fromEntries(names.map((name) => [name, { voice, tags: [name] }])),
  );
  cluster.weather.delayMs = () => 1;
  for (const { disk } of Object.values(cluster.machines)) disk().syncMs = () => 1;
  /** Passes time until a batch has just left, so that the next is far away. */
  async function afterBatch() {
    await cluster.pass(15_000);
    await cluster.submit("a", 0, { tags: ["nowhere"] });
    frames.length = 0;
    await cluster.until("a batch", async () => frames.some(({ pace }) => pace === "batch"));
    frames.length = 0;
  }
  await afterBatch();
  const aware = (id, phase = "CLOSED") =>
    names.filter((name) => {
      const record = cluster.machines[name].disk().get("task", id);
      return record?.decided.value.phase === phase;
    });
  return { cluster, frames, names, aware, afterBatch };
}

it("a node that is not involved gets one frame with the last states of several tasks", async () => {
  const { cluster, frames, names, aware } = await startNine();
  const { id } = await cluster.submit("a", 0);
  await cluster.pass(300);
  await cluster.submit("a", 0);
  expect(aware(id)).toHaveLength(3);
  await cluster.pass(700);
  expect(aware(id)).toEqual(names);
  const batches = frames.filter(({ pace }) => pace !== "early");
  const phases = batches.map(({ deltas }) => deltas.map((one) => one.record.decided.value.phase));
  expect(phases).toEqual(names.slice(1).map(() => ["CLOSED", "CLOSED"]));
});

it("every node that could start a task hears at once that it is open, and then taken", async () => {
  const { cluster, names, aware } = await startNine();
  await cluster.submit("a", 60_000);
  const { id } = await cluster.submit("a", 60_000);
  await cluster.pass(100);
  expect(aware(id, "CLAIMED")).toEqual(names);
});

it("a client that asks for a task by its id gets its current state, also as it polls", async () => {
  const { cluster, names, aware } = await startNine();
  const tasks = [await cluster.submit("a", 1_000), await cluster.submit("b", 2_000)];
  await cluster.reaches("a", tasks[0].id, "SUCCESS");
  await cluster.pass(50);
  const reader = names.find((name) => tasks.every(({ voters }) => !voters.includes(name)));
  expect(aware(tasks[0].id)).not.toContain(reader);
  const found = await cluster.ask(reader, (control) => control.find(tasks[0].id));
  expect(found.state).toBe("SUCCESS");
  await cluster.reaches("b", tasks[1].id, "SUCCESS");
  await cluster.pass(50);
  expect(aware(tasks[1].id)).toContain(reader);
});

it("a name that is used again does not mean the older task on any node", async () => {
  const { cluster, names, afterBatch } = await startNine();
  await cluster.submit("a", 0, { name: "build" });
  await afterBatch();
  await cluster.submit("a", 0, { name: "build" });
  await cluster.pass(50);
  for (const name of names) {
    const found = cluster.ask(name, (control) => control.find("build"));
    await expect(found).rejects.toMatchObject({ code: "ID_AMBIGUOUS" });
  }
});

/** The query for `last`. */
async function lastOn(cluster, name: string) {
  const page = { limit: 1, offset: 0, newestFirst: true };
  return (await cluster.ask(name, (control) => control.list({ automatic: false }, page)))[0].id;
}

it("`last` is the task that was just submitted, on any node", async () => {
  const { cluster, names, aware } = await startNine();
  const { id } = await cluster.submit("a", 60_000);
  await cluster.pass(50);
  const [reader] = names.filter((name) => !aware(id, "CLAIMED").includes(name));
  expect([await lastOn(cluster, reader), await lastOn(cluster, "a")]).toEqual([id, id]);
});

it("`last` is not an earlier task from a node whose clock is ahead", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  cluster.machines.otter.clock.set(60_000);
  await cluster.pass(10_000);
  for (const fields of [{}, { key: "weekly" }]) {
    const early = await cluster.submit("otter", 0);
    await cluster.pass(300);
    expect(await lastOn(cluster, "rabbit")).toBe(early.id);
    const { id } = await cluster.submit("rabbit", 0, fields);
    expect(await lastOn(cluster, "rabbit")).toBe(id);
    await cluster.pass(300);
  }
});

it("a dependent does not wait for the batch with its dependency's end", async () => {
  const { cluster, names, aware } = await startNine();
  const { id } = await cluster.submit("a", 1_000);
  await cluster.reaches("a", id, "SUCCESS");
  const [name] = names.filter((each) => !aware(id).includes(each));
  await cluster.submit(name, 0, { tags: [name], after: [{ task: id, on: "success" }] });
  await cluster.pass(200);
  expect(cluster.starts(name)).toBe(1);
});

it("nodes hear at once while they stream events, and go back to batches afterwards", async () => {
  const { cluster, names, aware, afterBatch } = await startNine();
  const streams = [];
  for (const name of names) {
    await cluster.ask(name, async (control) => {
      streams.push(await control.events(new Set(), undefined, new AbortController().signal));
      await streams.at(-1).next();
    });
  }
  const first = await cluster.submit("a", 0);
  await cluster.pass(300);
  expect(aware(first.id)).toEqual(names);
  for (const stream of streams) await stream.return();
  await cluster.pass(15_000);
  await afterBatch();
  const second = await cluster.submit("a", 0);
  await cluster.pass(300);
  expect(aware(second.id)).toHaveLength(3);
});

it("progress that arrives in one frame with its task is kept", async () => {
  const { cluster, names } = await startNine();
  const { id } = await cluster.submit("a", 60_000);
  await cluster.pass(200);
  await cluster.ask("a", (control) => control.progress(id, 40, null));
  await cluster.pass(100);
  for (const name of names)
    expect(await cluster.ask(name, (control) => control.find(id))).toMatchObject({ progress: 40 });
});
