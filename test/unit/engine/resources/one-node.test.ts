/**
 * Goal: a node starts a task only if it fits, starves none, and says why one waits.
 * Method: a whole engine on doubles, whose runs end when the test says so.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, expect, it } from "vitest";

import type { Resources } from "../../../../src/core/resources/resources.ts";
import type { Submission } from "../../../../src/core/spec/submission.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

const GB = 1e9;
const capacity = {
  amounts: { cpus: 4_000, memory: 32 * GB, gpus: 2, license: 1 },
  gpus: ["2", "3"],
};

let first: EngineWorld;
let world: EngineWorld;

async function start(slots = 8): Promise<void> {
  world = first = await createEngineWorld({ slots, capacity });
}

afterEach(() => first.dispose());

/** Each task is a millisecond younger than the one before. */
async function submit(resources?: Resources, more: Partial<Submission> = {}): Promise<string> {
  world.clock.advance(1);
  return (await world.submit({ ...(resources && { resources }), ...more })).id;
}

const running = () => world.runner.running().map(({ id }) => id);
const requestOf = (id: string) => world.runner.launched.find((request) => request.id === id);
const gpusOf = (id: string) => requestOf(id)?.environment["CUDA_VISIBLE_DEVICES"];
const reasonOf = async (id: string) => (await world.find(id)).reason;
const used = async () => (await world.engine.control.nodes())[0]?.resources?.used;

async function end(id: string): Promise<void> {
  world.runner.end(id);
  await world.reaches(id, "SUCCESS");
}

it("starts what fits, with its limits, and the rest when there is room", async () => {
  await start();
  const a = await submit({ cpus: 2_500, memory: 2 * GB, pids: 500 });
  const b = await submit({ cpus: 2_000 });
  const plain = await submit();
  expect(running()).toEqual([a, plain]);
  expect(requestOf(a)?.limits).toEqual({ milliCpus: 2_500, memoryBytes: 2 * GB, pids: 500 });
  expect(requestOf(plain)).not.toHaveProperty("limits");
  expect(await reasonOf(b)).toBe("needs 2 CPUs; only 1.5 CPUs free");
  expect(await used()).toEqual({ cpus: 2.5, memory: 2 * GB, gpus: 0, license: 0 });
  await end(a);
  await world.reaches(b, "RUNNING");
  await end(b);
  expect(await used()).toEqual({ cpus: 0, memory: 0, gpus: 0, license: 0 });
});

it("gives each GPU to one task, and hides them from one that declares only other things", async () => {
  await start();
  const a = await submit({ gpus: 1 }, { environment: { CUDA_VISIBLE_DEVICES: "3" } });
  const b = await submit({ gpus: 1 });
  const c = await submit({ gpus: 1 });
  const [other, plain] = [await submit({ cpus: 100 }), await submit()];
  expect([a, b, other, plain].map(gpusOf)).toEqual(["2", "3", "", undefined]);
  await end(b);
  await world.reaches(c, "RUNNING");
  expect(gpusOf(c)).toBe("3");
});

it.each([
  ["its worker", 8],
  ["another worker", 2],
])("keeps a reservation across a restart that leaves the attempt %s", async (_what, slots) => {
  await start();
  const plain = [await submit(), await submit()];
  const a = await submit({ gpus: 1, license: 1 });
  for (const id of plain) await end(id);
  world = await world.restart({ slots, capacity });
  expect(await used()).toMatchObject({ gpus: 1, license: 1 });
  const b = await submit({ gpus: 1 });
  expect(gpusOf(b)).toBe("3");
  await end(b);
  const c = await submit({ license: 1 });
  expect(running()).toEqual([a]);
  await end(a);
  await world.reaches(c, "RUNNING");
});

it("keeps what a large task lacks from the tasks behind it, and only that", async () => {
  await start();
  const [a, b] = [await submit({ memory: 10 * GB }), await submit({ memory: 10 * GB })];
  const large = await submit({ memory: 30 * GB, cpus: 1_000 });
  const small = await submit({ memory: GB });
  const others = [await submit({ cpus: 3_000 }), await submit()];
  expect(running()).toEqual([a, b, ...others]);
  expect(await reasonOf(small)).toBe(`what it needs is kept for task ${large.slice(0, 8)}`);
  await end(a);
  expect((await world.find(small)).state).toBe("WAITING");
  await end(b);
  await world.reaches(large, "RUNNING");
  await world.reaches(small, "RUNNING");
});

it("lets a task of a higher priority pass, and everyone once the large task is cancelled", async () => {
  await start();
  await submit({ memory: 10 * GB });
  const large = await submit({ memory: 30 * GB });
  const small = await submit({ memory: GB });
  await world.reaches(await submit({ memory: GB }, { priority: 1 }), "RUNNING");
  expect(running()).not.toContain(small);
  await world.engine.control.cancel(large, {});
  world.clock.advance(1);
  await world.reaches(small, "RUNNING");
});

it("gives away its last slot if the large task will get the slot of the task it waits for", async () => {
  await start(2);
  const a = await submit({ license: 1 });
  const large = await submit({ license: 1 });
  const plain = await submit();
  expect(running()).toEqual([a, plain]);
  await submit();
  await end(a);
  await world.reaches(large, "RUNNING");
});

it("keeps its last slot if the task that the large one waits for is in a paused one", async () => {
  await start(2);
  const a = await submit({ license: 1 });
  await world.engine.control.pauseWorker("rabbit-1");
  const large = await submit({ license: 1 });
  const plain = await submit();
  expect(await reasonOf(plain)).toBe(`the last free slot is kept for task ${large.slice(0, 8)}`);
  await end(a);
  await world.reaches(large, "RUNNING");
});

it.each([
  [
    { memory: 64 * GB },
    "needs 64 GB; the largest node has 32 GB",
    "has only 32 GB of the 64 GB needed",
  ],
  [
    { gpus: 3 },
    "needs 3 GPUs; the largest node has 2 GPUs",
    "has only 2 GPUs of the 3 GPUs needed",
  ],
])(
  "warns about %j, which blocks nobody and runs after an edit",
  async (resources, summary, reason) => {
    await start();
    const { control } = world.engine;
    const plain = { type: "plain", environment: {}, tags: [], files: [] };
    const { task, warnings } = await control.submit({ ...plain, resources }, "test");
    expect(warnings).toEqual([summary]);
    expect(await control.why(task.id)).toMatchObject({ summary, nodes: [{ reason }] });
    await world.reaches(await submit({ memory: GB, gpus: 1 }), "RUNNING");
    await control.edit(task.id, { resources: { memory: GB, gpus: null } });
    expect((await world.reaches(task.id, "RUNNING")).resources).toEqual({ memory: GB });
  },
);

it("names the task that has a fixed port", async () => {
  await start();
  await submit(undefined, { ports: ["web=888"] });
  const holder = await submit(undefined, { ports: ["web=8888"] });
  const { summary } = await world.engine.control.why(
    await submit(undefined, { ports: ["a=8888"] }),
  );
  expect(summary).toBe(
    `needs port 8888; none is free (task ${holder.slice(0, 8)} has 8888 on rabbit)`,
  );
  writeFileSync(join(world.types, "server.toml"), 'command = "true"\nports = ["web=8888"]');
  world = await world.restart({ slots: 8, capacity });
  expect(await reasonOf(await submit(undefined, { type: "server" }))).toContain(
    "(a task of another type has",
  );
});

it("gives an external worker only the tasks that declare nothing", async () => {
  await start(0);
  const { control } = world.engine;
  const [worker] = await control.addExternalWorkers(["linux", "unix"], 1, 30_000);
  const sized = await submit({ pids: 10 });
  const plain = await submit();
  void control.claimTask(worker?.id ?? "", new AbortController().signal);
  await world.reaches(plain, "CLAIMED");
  expect(await reasonOf(sized)).toContain("only external workers");
});

it.each(["licence", "constructor"])("refuses %s, which no node has", async (name) => {
  await start(0);
  const refusal = { code: "FIELD_INVALID", details: { field: `resources.${name}` } };
  await expect(submit({ [name]: 1 })).rejects.toMatchObject(refusal);
  const edit = world.engine.control.edit(await submit(), { resources: { [name]: 1 } });
  await expect(edit).rejects.toMatchObject(refusal);
});

it("keeps every task within the node's mask, in which it may choose", async () => {
  const gpuMask = { variables: { CUDA_VISIBLE_DEVICES: "2,3" }, isAmd: false };
  world = first = await createEngineWorld({ slots: 8, capacity: { ...capacity, gpuMask } });
  const setting = (value: string) =>
    submit(undefined, { environment: { CUDA_VISIBLE_DEVICES: value } });
  const ids = [await submit(), await setting("0"), await setting("3"), await setting("")];
  expect([...ids, await submit({ gpus: 1 })].map(gpusOf)).toEqual(["2,3", "2,3", "3", "", "2"]);
});
