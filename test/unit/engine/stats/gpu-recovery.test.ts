/**
 * Goal: waiting work of any kind starts within seconds once its cards are available again.
 * Method: virtual clusters, in which a node without cards takes the submission and nobody looks.
 */
import { describe, expect, it } from "vitest";

import { parseCards } from "../../../../src/core/gpu/smi.ts";
import { type Capacity, noCapacity } from "../../../../src/core/resources/room.ts";
import type { GpuReading } from "../../../../src/ports/gpus.ts";
import { type FakeGpuMachine, smiAnswers } from "../../../support/nvidia-smi.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";
import { change, machine, start, submit, world } from "./gpu-world.ts";

const working = { cards: [{}, {}] };
const busy = { cards: [{ usedMib: 9_000 }, { usedMib: 9_000 }] };
const resources = { gpus: 2 };

async function startLab(ofRabbit: Capacity = noCapacity) {
  const otter: { machine: FakeGpuMachine } = { machine: working };
  async function read(): Promise<GpuReading> {
    const { cards = [], error } = otter.machine;
    if (error !== undefined) return { kind: "failed", problem: error };
    return { kind: "listed", cards: parseCards(smiAnswers(cards).cards), processes: [] };
  }
  const node = { capacity: noCapacity, gpusPerOwner: 2 };
  const cluster = await startVirtualCluster({
    rabbit: { ...node, capacity: ofRabbit },
    otter: { ...node, tags: ["node:otter"], gpus: { read }, gpuBusyMemoryBytes: 1e9 },
  });
  async function show(next: FakeGpuMachine): Promise<void> {
    otter.machine = next;
    await cluster.pass(10_000);
    await cluster.ask("otter", (control) => control.gpus());
    await cluster.pass(10_000);
  }
  return { cluster, otter, show };
}

describe.each([
  ["a driver that fails", { error: "mismatch" }],
  ["a lost card", { cards: [{}, { isLost: true }] }],
  ["busy cards", busy],
])("after %s", (_fault, faulty) => {
  it.each([
    ["a task under a cap", {}],
    ["an array", { array: { items: { kind: "list", items: ["a", "b"] } } }],
    ["a gang", { gang: 1 }],
    ["a task of a pool", { pool: "db" }],
  ])("starts %s", async (_kind, fields) => {
    const { cluster, otter, show } = await startLab();
    await cluster.ask("rabbit", (control) => control.setPoolLimit("db", 1));
    await show(faulty);
    await cluster.submit("rabbit", 60_000, { resources, ...fields });
    await cluster.pass(20_000);
    expect(cluster.starts("otter")).toBe(0);
    otter.machine = working;
    await cluster.pass(8_000);
    expect(cluster.starts("otter")).toBe(1);
  });
});

it("tells a gang about the cards of the nodes that it lacks", async () => {
  const { cluster, show } = await startLab({ amounts: { gpus: 1 }, gpus: ["0"] });
  await show(busy);
  const { id } = await cluster.submit("rabbit", 60_000, { resources: { gpus: 1 }, gang: 2 });
  await cluster.pass(2_000);
  expect((await cluster.reaches("rabbit", id, "WAITING")).reason).toContain("gpu_busy_memory");
});

it("gives a node with busy cards its member of an array for each node", async () => {
  const { cluster, otter, show } = await startLab();
  await show(busy);
  await cluster.submit("rabbit", 60_000, { resources, array: { items: { kind: "nodes" } } });
  otter.machine = working;
  await cluster.pass(8_000);
  expect(cluster.starts("otter")).toBe(1);
});

it.each([
  ["fails", { error: "mismatch" }, 3_600_000],
  ["hangs", { hangs: true }, 15_000],
  ["hangs", { hangs: true }, 70_000],
  ["hangs", { hangs: true }, 200_000],
])("starts a task soon after nvidia-smi %s (%j) for %i ms", async (_what, faulty, forMs) => {
  await start(working);
  await change(machine);
  await change(faulty, 0);
  await submit();
  await change(machine, forMs);
  expect(world.runner.launched).toHaveLength(0);
  await change(working, 10_000);
  expect(world.runner.launched).toHaveLength(1);
});
