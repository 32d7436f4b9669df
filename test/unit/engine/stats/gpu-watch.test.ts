/**
 * Goal: a node knows its cards and their users, and keeps tasks off busy and broken ones.
 * Method: whole engines on doubles, with a machine that the test changes.
 */
import { expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";
import {
  change,
  configured,
  end,
  findings,
  gpus,
  machine,
  masked,
  mib,
  placed,
  restart,
  start,
  states,
  submit,
  used,
  world,
} from "./gpu-world.ts";

it.each([
  [undefined, ["0", "1", "2"]],
  ["2,0", ["2", "0"]],
  ["GPU-1", ["GPU-1"]],
  ["MIG-a,MIG-b", ["MIG-a", "MIG-b"]],
  ["1,7,2", ["1"]],
  ["-1", []],
  ["", []],
])("offers the GPUs that CUDA_VISIBLE_DEVICES=%s leaves", async (mask, ids) => {
  await start({ cards: [{}, {}, {}] }, masked(mask));
  expect((await gpus()).map(({ id }) => id)).toEqual(ids);
});

it.each([
  ["load alone", "free", { load: 100 }],
  [
    "a compositor",
    "free",
    { usedMib: 2_000, processes: [{ pid: 7, mib: 300, name: "/bin/kwin_x11" }] },
  ],
  ["a small window", "free", { hasDisplay: true, processes: [{ pid: 7, mib: 20 }] }],
  ["Windows", "free", { usedMib: 1_500, processes: [{ pid: 7, name: String.raw`C:\a b.exe` }] }],
  ["a small program", "outside", { processes: [{ pid: 7, mib: 300 }] }],
  ["a program of unknown size", "outside", { processes: [{ pid: 7 }] }],
  ["a large program", "busy", used],
  ["memory of no process", "busy", { usedMib: 2_000 }],
  ["more than a desktop's memory", "busy", { hasDisplay: true, usedMib: 6_000 }],
])("a card with %s is %s", async (_what, state, card) => {
  await start({ cards: [card] });
  expect(await states()).toBe(state);
});

it("chooses a used card last, and does not take its user for the task", async () => {
  await start({ cards: [used, {}] }, { gpuBusyMemoryBytes: 1e12 });
  await submit();
  await submit();
  await change(machine);
  expect(placed()).toEqual(["1", "0"]);
  expect((await gpus())[0]).toMatchObject({
    tasks: [{ memoryBytes: 0 }],
    others: [{ program: "python" }],
  });
  expect(await findings()).toEqual([]);
});

it.each([
  [2_000, "free"],
  [6_000, "busy"],
])("outside a container, a card with %i MiB of no process is %s", async (usedMib, state) => {
  await start({ cards: [{ usedMib }], isComplete: true });
  expect(await states()).toBe(state);
});

it("names the program or the task in the way, and the setting", async () => {
  await start({ cards: [used, {}] });
  const holder = await submit();
  expect((await submit()).reason).toMatch(/python .*gpu_busy_memory on GPU 0/);
  const stray = await world.submit({});
  const cards = [used, { processes: [{ pid: 8, mib: 2_000 }] }];
  await change({ cards, origins: { 8: { taskIds: [stray.id] } } });
  await end(holder.id);
  const { reason } = await submit();
  expect(reason).toContain("python and a task with no reservation");
  expect(reason).not.toContain(stray.id.slice(0, 8));
  expect(reason).toContain("gpu_busy_memory");
});

it("does not give an ended task a program that came after it", async () => {
  await start({ cards: [{}] });
  await end((await submit()).id);
  await change({ cards: [used] });
  expect(await states()).toBe("busy");
});

it("does not take an ended task's memory in a slow reading for another program's", async () => {
  await start({ cards: [{}] });
  const { id } = await submit();
  await change({ cards: [used], delayMs: 30_000 });
  await end(id);
  await change({ cards: [used], delayMs: 30_000 }, 30_000);
  expect(await states()).toBe("free");
});

it("attributes processes by ancestor and by variable, also without a reservation", async () => {
  await start({ cards: [{}, {}] });
  const holder = await submit();
  const stray = await world.submit({});
  await change({
    cards: [
      {
        processes: [
          { pid: 5, mib: 500 },
          { pid: 6, mib: 600 },
        ],
      },
      used,
    ],
    origins: { 5: { lineage: [holder.pid] }, 6: {}, 7: { taskIds: [stray.id] } },
  });
  expect(await gpus()).toMatchObject([
    { tasks: [{ id: holder.id, share: 1, memoryBytes: 500 * mib }], others: [{ user: "ada" }] },
    { state: "busy", tasks: [{ id: stray.id, share: 0 }], others: [] },
  ]);
});

it("gives a container to the card's task only if that runs a client such as docker", async () => {
  await start({ cards: [{}, {}] });
  const tasks = [await submit(), await submit()];
  const origin = { clientLineages: [(await world.reaches(tasks[0].id, "RUNNING")).pid] };
  const cards = [7, 8].map((pid) => ({ processes: [{ pid, mib: 5_000 }] }));
  await change({ cards, origins: { 7: origin, 8: origin } });
  expect(await gpus()).toMatchObject([
    { tasks: [{ memoryBytes: 5_000 * mib }], others: [] },
    { others: [{ pid: 8 }] },
  ]);
});

it.each([used, { usedMib: 5_000 }])("gives a card's task what nobody owns: %j", async (card) => {
  await start({ cards: [{}] });
  const { id } = await submit();
  await change({ cards: [card] });
  const own = [{ tasks: [{ id, memoryBytes: 5_000 * mib }], others: [] }];
  expect(await gpus()).toMatchObject(own);
  await restart();
  expect(await gpus()).toMatchObject(own);

  await end(id);
  await change(machine);
  const next = await submit();
  expect(next.state).toBe("RUNNING");
  await end(next.id);
  await change(machine, limits.gpuLingerMs + 5_000);
  expect(await states()).toBe("busy");
});

it("marks a reserved card that has long been idle", async () => {
  await start({ cards: [{}] });
  const { id } = await submit();
  const cardsOfTask = async () => (await world.engine.control.usage([id as TaskId])).gpus;
  await change({ cards: [{ load: 100 }] }, limits.gpuIdleMs + 20_000);
  expect((await gpus())[0].idleMs).toBeGreaterThan(limits.gpuIdleMs);
  expect(await cardsOfTask()).toMatchObject([{ task: id, id: "0", idleMs: expect.any(Number) }]);
  await change({ cards: [{ ...used, load: 50 }] });
  expect((await gpus())[0].idleMs).toBeNull();
  const [card] = (await cardsOfTask())!;
  expect([card.load, card.memoryBytes, card.idleMs]).toEqual([50, 5_000 * mib, undefined]);
});

it("tolerates one failure, holds only GPU tasks after the second, and recovers", async () => {
  await start({ cards: [{}] });
  await world.clock.run(1_000);
  await change({ error: "mismatch" }, 0);
  expect(await states()).toBe("free");
  await change(machine, 10_000);
  const { id } = await submit();
  await world.submit({});
  expect(placed()).toEqual([undefined]);
  expect(await findings()).toMatchObject([
    { severity: "bad", text: expect.stringContaining("mismatch") },
  ]);
  await change({ cards: [{}] }, 10_000);
  await world.reaches(id, "RUNNING");
  expect(await findings()).toEqual([]);
});

it("finds its cards after a failure at its start", async () => {
  await start({ error: "mismatch" });
  const { id, reason } = await submit();
  expect(reason).toContain("mismatch");
  await change({ cards: [{}] });
  await world.reaches(id, "RUNNING");
});

it("starts tasks and stops while a call hangs", async () => {
  await start({ cards: [{}, {}] });
  await submit();
  await change({ hangs: true });
  expect((await submit()).state).toBe("RUNNING");
});

it("starts without a first answer, and holds only GPU tasks", async () => {
  await start({ cards: [{}] });
  await change({ hangs: true }, 0);
  const starting = restart({ capacity: { amounts: { cpus: 1_000 }, gpus: [] } });
  await world.clock.run(limits.gpuStartWaitMs);
  await starting;
  expect((await submit()).reason).toContain("nvidia-smi");
  await world.submit({ resources: { cpus: 1_000 } });
  expect(placed()).toEqual([""]);
});

it("watches a configured count, which a failure never blocks", async () => {
  await start({ cards: [used, {}] }, { capacity: configured });
  const { id } = await submit();
  expect(await states()).toBe("busy");
  await change({ error: "mismatch" }, 10_000);
  await world.reaches(id, "RUNNING");
  expect(await findings()).toMatchObject([{ severity: "warning" }]);
});

it("names the cards after a lost one by their UUIDs", async () => {
  await start({ cards: [{}, {}, {}] });
  await change({ cards: [{}, { isLost: true }, {}] });
  expect(await states()).toBe("free,broken,free");
  for (let count = 0; count < 3; count += 1) await submit();
  await change({ cards: [{}, {}, {}] });
  expect(placed()).toEqual(["0", "GPU-2-fake", "1"]);
});

it("never mixes indexes and UUIDs after a card is lost", async () => {
  await start({ cards: [{}, {}, {}] });
  await change({ cards: [{}, { isLost: true }, {}] });
  await world.reaches((await world.submit({ resources: { gpus: 2 } })).id, "RUNNING");
  expect(placed()).toEqual(["GPU-0-fake,GPU-2-fake"]);
});

it("never mixes indexes and UUIDs, even if the node's mask does", async () => {
  await start({ cards: [{}, {}] }, masked("0,GPU-1"));
  await world.submit({ resources: { gpus: 2 } });
  await world.submit({});
  expect(placed()).toEqual(["GPU-0-fake,GPU-1-fake", "GPU-0-fake,GPU-1-fake"]);
});

it("hides the GPUs from a task that declares none", async () => {
  await start({ cards: [{}] }, { hideGpus: true });
  await world.submit({ environment: { CUDA_VISIBLE_DEVICES: "0" } });
  await submit();
  expect(placed()).toEqual(["", "0"]);
});

it("asks the nodes with GPUs, and names one that is down", async () => {
  const cluster = await startVirtualCluster({
    rabbit: { capacity: { amounts: {}, gpus: [] } },
    otter: { capacity: configured },
  });
  const view = () => cluster.ask("rabbit", (control) => control.gpus());
  expect(await view()).toMatchObject({ gpus: [{ node: "otter", model: null }], missingNodes: [] });
  const missing = { gpus: [], nodes: [], missingNodes: ["otter"] };
  cluster.machines.otter.killDaemon();
  expect(await view()).toEqual(missing);
});

it("adds one GPU slot for each card, whenever that appears", async () => {
  await start({ error: "no driver" }, { slots: 1, hasGpuSlots: true });
  await world.submit({});
  await change({ cards: [{}] });
  await world.reaches((await submit()).id, "RUNNING");
  for (const isLost of [false, true, false]) await change({ cards: [{}, { isLost }] });
  expect((await world.engine.control.nodes())[0]?.gpuSlots).toEqual({ total: 2, free: 1 });
});
