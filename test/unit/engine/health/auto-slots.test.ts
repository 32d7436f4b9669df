/**
 * Goal: with `slots = "auto"`, a node lends only what other programs leave, and says why.
 * Method: one engine on doubles, whose machine load the test sets.
 */
import { expect, onTestFinished, test } from "vitest";

import type { MachineLoad } from "../../../../src/core/health/slot-controller.ts";
import { createEngineWorld } from "../../../support/engine-world.ts";

async function startWorkstation(slotsMin = 0) {
  const machine: { load: MachineLoad | Error } = { load: load(0) };
  const machineLoad = async () => {
    if (machine.load instanceof Error) throw machine.load;
    return machine.load;
  };
  const world = await createEngineWorld({ slots: 4, slotsMin }, (ports) => ({
    ...ports,
    machineLoad,
  }));
  onTestFinished(() => world.dispose());
  return {
    ...world,
    async measure(samples: number, next: MachineLoad | Error) {
      machine.load = next;
      for (let sample = 0; sample < samples; sample += 1) await world.clock.run(3_000);
      const [node] = await world.engine.control.nodes();
      return node;
    },
  };
}

function load(otherCpus: number, availableBytes = 50): MachineLoad {
  return { cpus: 4, otherCpus, availableBytes, totalBytes: 100 };
}

test("lowers its slots without stopping tasks, explains it, and raises them again", async () => {
  const world = await startWorkstation();
  await world.measure(1, load(0));
  const tasks = [];
  for (let index = 0; index < 7; index += 1) tasks.push(await world.submit({}));
  expect(world.runner.running()).toHaveLength(4);

  expect(await world.measure(2, load(3))).toMatchObject({
    slots: { total: 1, free: 0 },
    autoSlots: { min: 0, max: 4, current: 1 },
  });
  expect(world.runner.running()).toHaveLength(4);
  expect(world.metrics.gaugeValue("slots_withheld")).toBe(3);
  for (const { id } of tasks.slice(0, 3)) world.runner.end(id);
  await world.clock.run(10);
  expect(world.runner.running()).toHaveLength(1);
  const why = await world.engine.control.why(tasks[6].id);
  const reason = "has lowered its slots from 4 to 1: other programs are using about 3 of 4 CPUs";
  expect(why).toMatchObject({ summary: `rabbit ${reason}`, nodes: [{ reason }] });

  expect((await world.measure(4, load(0))).slots.total).toBe(1);
  expect((await world.measure(1, load(0))).autoSlots).toMatchObject({ current: 4, reason: "" });
  expect(world.runner.running()).toHaveLength(4);
});

test("a gang that waits for a node with lowered slots says so", async () => {
  const world = await startWorkstation();
  await world.measure(3, load(4));
  const { id } = await world.submit({ gang: 1 });
  await world.measure(3, load(4));
  const { summary } = await world.engine.control.why(id);
  expect(summary).toMatch(/^0 of 1 node have room; rabbit has lowered its slots from 4 to 0/);
});

test("ignores a short spike, and load that hovers around a step", async () => {
  const world = await startWorkstation();
  await world.measure(1, load(0));
  expect((await world.measure(1, load(4))).slots.total).toBe(4);
  expect((await world.measure(2, load(1.6))).slots.total).toBe(2);
  for (const cpus of [1.4, 1.55, 1.35, 1.45]) {
    expect((await world.measure(6, load(cpus))).slots.total).toBe(2);
  }
});

test("drops to its minimum at once if memory runs low, until there is clearly enough", async () => {
  const world = await startWorkstation(1);
  await world.measure(1, load(0));
  const low = { current: 1, reason: expect.stringContaining("memory") };
  expect((await world.measure(1, load(0, 9))).autoSlots).toMatchObject(low);
  expect((await world.measure(10, load(0, 12))).autoSlots).toMatchObject(low);
  expect((await world.measure(5, load(0, 20))).slots.total).toBe(4);
});

test("keeps to its minimum if it cannot measure, and says so", async () => {
  const world = await startWorkstation(1);
  const { autoSlots } = await world.measure(1, new Error("no /proc"));
  expect(autoSlots).toMatchObject({ current: 1, reason: expect.stringContaining("no /proc") });
});
