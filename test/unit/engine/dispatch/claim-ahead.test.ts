import { expect, it, onTestFinished } from "vitest";

import { createEngineWorld } from "../../../support/engine-world.ts";
import { eventually } from "../../../support/eventually.ts";

/** A node with two slots and a backlog, after 32 tasks that each took `runMs`. */
async function afterStreak(runMs, options = {}, gpuTasks = 0) {
  const world = await createEngineWorld(options);
  onTestFinished(world.dispose);
  const { runner, clock } = world;
  for (let count = 0; count < gpuTasks; count += 1) {
    await world.reaches((await world.submit({ resources: { gpus: 1 } })).id, "RUNNING");
  }
  const ids = (await Promise.all(Array.from({ length: 80 }, () => world.submit({})))).map(
    ({ id }) => id,
  );
  const plainRuns = () => runner.running().filter(({ id }) => ids.includes(id));
  const inState = async (state, on = world) =>
    (await Promise.all(ids.map((id) => on.find(id)))).filter((task) => task.state === state);
  const twoRun = () => eventually("two run", async () => (await inState("RUNNING")).length === 2);
  async function endRunning() {
    const running = plainRuns();
    expect(running).toHaveLength(2);
    for (const { id } of running) runner.end(id);
    for (const { id } of running) await world.reaches(id, "SUCCESS");
    for (const { id } of await eventually("two start", () => plainRuns()[1] && plainRuns())) {
      await world.reaches(id, "RUNNING");
    }
  }
  await twoRun();
  for (let round = 0; round < 16; round += 1) {
    clock.advance(runMs);
    await endRunning();
  }
  const claimed = async () => (await inState("CLAIMED")).map(({ id }) => id).toSorted();
  return { world, inState, claimed, endRunning };
}

it("claims short tasks ahead, and starts them when slots are free", async () => {
  const { world, inState, claimed, endRunning } = await afterStreak(5);
  const ahead = await claimed();
  expect(ahead).toHaveLength(4);
  expect(world.engine.control.status().queues.running).toBe(2);
  await endRunning();
  const running = await inState("RUNNING");
  expect(ahead).toEqual(expect.arrayContaining(running.map(({ id }) => id)));
  expect(new Set(running.map(({ workerId }) => workerId)).size).toBe(2);
});

it.each([0, 1])("claims ahead beside two GPU slots, with %i in use", async (gpuTasks) => {
  const node = { hasGpuSlots: true, capacity: { amounts: { gpus: 2 }, gpus: ["a", "b"] } };
  const { world, claimed, endRunning } = await afterStreak(5, node, gpuTasks);
  expect(await claimed()).toHaveLength(4);
  await endRunning();
  expect(world.runner.running()).toHaveLength(2 + gpuTasks);
  await world.reaches((await world.submit({ resources: { gpus: 1 } })).id, "RUNNING");
});

it("does not claim ahead if tasks are not short", async () => {
  expect(await (await afterStreak(40)).claimed()).toEqual([]);
});

it("releases the claims if long tasks take all slots", async () => {
  const { world, claimed } = await afterStreak(5);
  const ahead = await claimed();
  world.clock.advance(500);
  for (const id of ahead) await world.reaches(id, "WAITING");
  expect([ahead.length, await claimed()]).toEqual([4, []]);
});

it("never starts a task that is cancelled while it waits for a slot", async () => {
  const { world, claimed, endRunning } = await afterStreak(5);
  const [id] = await claimed();
  await world.engine.control.cancel(id);
  await world.reaches(id, "STOPPED");
  await endRunning();
  expect(world.runner.launched.map((run) => run.id)).not.toContain(id);
});

it("keeps its other claims when one is cancelled", async () => {
  const { world, claimed } = await afterStreak(5);
  const [id, ...others] = await claimed();
  await world.engine.control.cancel(id);
  await world.reaches(id, "STOPPED");
  expect(await claimed()).toEqual(expect.arrayContaining(others));
});

it("keeps to its slots after a restart, and releases what it had claimed ahead", async () => {
  const { world, inState, endRunning } = await afterStreak(5);
  await endRunning();
  const next = await world.restart();
  await eventually("none is claimed", async () => (await inState("CLAIMED", next)).length === 0);
  expect(await inState("RUNNING", next)).toHaveLength(2);
  expect(world.runner.running()).toHaveLength(2);
});

it.each(["pause", "stop"])("releases the claims when a user runs `worker %s`", async (action) => {
  const { world, claimed } = await afterStreak(5);
  const ahead = await claimed();
  const { control } = world.engine;
  const [{ id: worker }] = await control.workers();
  await control[`${action}Worker`](worker);
  for (const id of ahead) await world.reaches(id, "WAITING");
  for (const { id } of world.runner.running()) world.runner.end(id);
  await eventually("the other slot is used", () => world.runner.running()[0]);
  expect(world.runner.running()).toHaveLength(1);
});

it("releases the claims before the node stops", async () => {
  const { world, claimed } = await afterStreak(5);
  const ahead = await claimed();
  const ticking = setInterval(() => world.clock.advance(1), 1);
  onTestFinished(() => clearInterval(ticking));
  await world.engine.stop({ stopTasks: false });
  const records = await world.store.getMany("task", ahead);
  expect(records.map(({ decided }) => decided.value.phase)).toEqual(Array(4).fill("OPEN"));
});
