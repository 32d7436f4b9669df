/**
 * Goal: if `slots` is not set, tasks without GPUs cannot keep GPU tasks from starting.
 * Method: whole engines on doubles, and a cluster in virtual time.
 */
import { expect, it, onTestFinished } from "vitest";

import { blockersAmong } from "../../../../src/core/placement/why.ts";
import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { allSlots, freeSlotsText } from "../../../../src/present/node-limits.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";
import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

const node = { slots: 2, hasGpuSlots: true, capacity: { amounts: { gpus: 2 }, gpus: ["a", "b"] } };
const needing = (gpus: number) =>
  gpus === 0 ? {} : { resources: readResources({ gpus }, "task", expect.unreachable) };

let world: EngineWorld;

async function start(hasGpuSlots = true): Promise<void> {
  world = await createEngineWorld({ ...node, hasGpuSlots });
  onTestFinished(world.dispose);
}

async function run(...shares: readonly number[]): Promise<void> {
  for (const gpus of shares) await world.reaches((await world.submit(needing(gpus))).id, "RUNNING");
}

const reasonFor = async (gpus: number) =>
  (await world.find((await world.submit(needing(gpus))).id)).reason;
const free = async () => (await world.engine.control.nodes()).map(freeSlotsText).join();

it("gives its GPU slots only to GPU tasks", async () => {
  await start();
  await run(0, 0);
  expect(await reasonFor(0)).toContain("both slots");
  await run(1);
  expect(await free()).toBe("0 of 2 (+1 of 2 for GPU tasks)");
  expect((await world.engine.control.nodes()).map(allSlots)).toEqual([{ total: 4, free: 1 }]);
});

it("keeps to a number that the user has set", async () => {
  await start(false);
  await run(0, 0);
  expect(await reasonFor(1)).toContain("both slots");
});

it("gives GPU tasks the other slots last", async () => {
  await start();
  await run(0.25, 0.25);
  expect(await free()).toBe("2 of 2 (+0 of 2 for GPU tasks)");
  await run(0.25, 0.25);
  expect(await reasonFor(0.25)).toContain("all 4 slots");
});

it("gives a GPU slot to a task that has waited", async () => {
  await start();
  await run(2);
  const waiting = await world.submit(needing(1));
  for (const { id } of world.runner.running()) world.runner.end(id);
  expect((await world.reaches(waiting.id, "RUNNING")).workerId).toContain("-gpuslot");
});

it.each([
  ["unchanged", true, {}, "1 of 2 (+1 of 2 for GPU tasks)"],
  [
    "before it has found its cards",
    true,
    { capacity: undefined },
    "1 of 2 (+0 of 1 for GPU tasks)",
  ],
  ["with fewer CPUs", true, { slots: 1 }, "0 of 1 (+1 of 2 for GPU tasks)"],
  ["with `slots` now set", true, { hasGpuSlots: false }, "0 of 2"],
  ["with `slots` no longer set", false, { hasGpuSlots: true }, "0 of 2 (+2 of 2 for GPU tasks)"],
])("adopts its tasks when it restarts %s", async (_how, hadGpuSlots, changed, expected) => {
  await start(hadGpuSlots);
  await run(0, 1);
  world = await world.restart(changed);
  expect(await free()).toBe(expected);
});

it("accepts only GPU tasks while its other slots are paused", async () => {
  await start();
  const { control } = world.engine;
  for (const { id } of await control.workers()) {
    if (!id.includes("-gpuslot")) await control.pauseWorker(id);
  }
  expect(await reasonFor(0)).toContain("workers are paused");
  await run(1);
});

it("keeps a GPU slot paused over a restart", async () => {
  await start();
  await world.engine.control.pauseWorker("rabbit-gpuslot2");
  world = await world.restart();
  const paused = (await world.engine.control.workers()).filter(({ state }) => state === "paused");
  expect(paused.map(({ id }) => id)).toEqual(["rabbit-gpuslot2"]);
});

it("does not blame a task in a GPU slot for the wait of a plain one", () => {
  const group = { node: "rabbit", tags: new Set<string>(), total: 1, free: 0 };
  const groups = [group, { ...group, isForGpus: true }];
  const plain = { type: "plain", tags: [], node: "rabbit" };
  const onGpu = { ...plain, ...needing(1) };
  expect(blockersAmong(plain, groups, [onGpu])).toEqual([]);
  expect(blockersAmong(plain, groups, [onGpu, plain])).toEqual([plain]);
});

const shows = (cluster: VirtualCluster<"rabbit" | "otter">, text: string) =>
  cluster.until(`otter shows ${text}`, async () => {
    const nodes = await cluster.ask("otter", (control) => control.nodes());
    return nodes.map(freeSlotsText).includes(text);
  });

it("tells other nodes which of its slots are free", async () => {
  const cluster = await startVirtualCluster({ rabbit: node, otter: { slots: 0 } });
  const submit = async (gpus: number) => (await cluster.submit("otter", 50_000, needing(gpus))).id;
  for (const gpus of [0, 0, 1]) await cluster.reaches("otter", await submit(gpus), "RUNNING");
  const [plain, large] = [await submit(0), await submit(2)];
  await shows(cluster, "0 of 2 (+1 of 2 for GPU tasks)");
  for (const name of ["rabbit", "otter"] as const) {
    const why = await cluster.ask(name, (control) => control.why(plain));
    expect(why.summary).toContain("both slots on rabbit are busy");
    expect(JSON.stringify(why)).toContain("both slots are busy");
    expect((await cluster.reaches(name, large, "WAITING")).cause).toBe("resources-busy");
  }
});

it("announces that a user has removed its GPU slots", async () => {
  const cluster = await startVirtualCluster({ rabbit: node, otter: {} });
  for (const id of ["rabbit-gpuslot1", "rabbit-gpuslot2"]) {
    await cluster.ask("otter", (control) => control.stopWorker(id));
  }
  expect(await shows(cluster, "2 of 2 (+0 of 0 for GPU tasks)")).toBe(true);
});
