/**
 * Goal: a node calls `nvidia-smi` only when it must, and never acts on an old answer.
 * Method: whole engines in virtual time, with a count of their readings.
 */
import { expect, it } from "vitest";

import { parseCards } from "../../../../src/core/gpu/smi.ts";
import { smiAnswers } from "../../../support/nvidia-smi.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";
import {
  change,
  end,
  findings,
  gpus,
  machine,
  placed,
  readings,
  start,
  states,
  submit,
  used,
  world,
} from "./gpu-world.ts";

const hourMs = 3_600_000;

async function readingsIn(ms: number): Promise<number> {
  const before = readings;
  await change(machine, ms);
  return readings - before;
}

it("reads for a viewer and a GPU task, and otherwise never", async () => {
  await start({ cards: [{}] });
  await change(machine);
  await gpus();
  await change(machine, 30_000);
  expect(readings).toBe(1);
  const { id } = await submit();
  expect(await readingsIn(30_000)).toBe(6);
  await end(id);
  await change(machine, 20_000);
  expect(await readingsIn(hourMs)).toBe(0);
});

it("does not read for CPU tasks, or for tasks that can never run here", async () => {
  await start({ cards: [used] });
  await world.submit({});
  await world.submit({ resources: { gpus: 2 } });
  await world.submit({ resources: { gpus: 1, cpus: 1_000 } });
  await world.submit({ resources: { gpus: 1 }, gpuMemory: 80e9 });
  await world.submit({ resources: { gpus: 1 }, tags: ["other"] });
  expect(await readingsIn(90_000)).toBe(0);
});

it("retries a failure after a minute, and then twice an hour", async () => {
  await start({ error: "no driver" });
  expect(await readingsIn(90_000)).toBe(1);
  expect(await readingsIn(1.1 * hourMs)).toBe(2);
});

it("holds only the GPU task for one slow reading, and pauses in proportion", async () => {
  await start({ cards: [{}, used] });
  await change({ cards: [used, {}], delayMs: 20_000 });
  await submit();
  await world.submit({});
  // The task that declares nothing goes by the last reading.
  expect(placed()).toEqual(["0"]);
  await change(machine, 20_000);
  expect(placed()).toEqual(["0", "1"]);
  expect(await findings()).toMatchObject([{ text: expect.stringContaining("persistence") }, {}]);
  expect(await readingsIn(120_000)).toBe(2);
});

it("says that a task waits for a slow reading", async () => {
  await start({ cards: [{}] });
  await change({ hangs: true });
  await submit();
  await change(machine);
  expect((await submit()).reason).toContain("nvidia-smi");
});

it("stops announcing outside use that it no longer watches", async () => {
  await start({ cards: [used] });
  await change({ hangs: true }, 70_000);
  expect(await submit()).toMatchObject({
    state: "WAITING",
    reason: expect.not.stringContaining("gpu_busy_memory"),
  });
});

it("marks an old reading, and keeps a slow one current for its viewer", async () => {
  await start({ cards: [used] });
  await change({ cards: [{}], delayMs: 2_000 });
  const looking = gpus();
  await change(machine, 10_000);
  expect(await looking).toMatchObject([{ isStale: true, memoryBytes: null, others: [] }]);
  const [card] = await gpus();
  expect([card.state, card.isStale]).toEqual(["free", undefined]);
});

it("shows the first failure if it has no current reading", async () => {
  await start({ cards: [{}] });
  await change({ error: "mismatch" });
  expect(await states()).toBe("broken");
});

it.each([10_000, 70_000])("finds the free card of a cluster that idled %i ms", async (ms) => {
  let busyNode = "otter";
  function member(name: string) {
    async function read() {
      const { cards } = smiAnswers([name === busyNode ? used : {}]);
      return { kind: "listed", cards: parseCards(cards), processes: [] } as const;
    }
    return { capacity: { amounts: {}, gpus: [] }, gpus: { read }, gpuBusyMemoryBytes: 1e9 };
  }
  const cluster = await startVirtualCluster({ rabbit: member("rabbit"), otter: member("otter") });
  await cluster.pass(ms);
  busyNode = "rabbit";
  await cluster.submit("rabbit", 10_000, { resources: { gpus: 1 } });
  await cluster.pass(1_000);
  expect([cluster.starts("rabbit"), cluster.starts("otter")]).toEqual([0, 1]);
});
