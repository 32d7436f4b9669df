/**
 * Goal: shares of a GPU are exact, stay on one GPU, and starve no larger task.
 * Method: whole engines on doubles, whose runs end when the test says so.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { countThatFit } from "../../../../src/core/resources/room.ts";
import type { Submission } from "../../../../src/core/spec/submission.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";
import { eventually } from "../../../support/eventually.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const capacity = { amounts: { gpus: 2, license: 1 }, gpus: ["a", "b"] };
const node = { slots: 30, capacity };
const needing = (gpus: number, more = {}) => ({
  resources: readResources({ gpus, ...more }, "task", expect.unreachable),
});

let world: EngineWorld;

async function start(slots = node.slots): Promise<void> {
  world = await createEngineWorld({ slots, capacity });
  onTestFinished(world.dispose);
}

async function submit(gpus: number, more: Partial<Submission> = {}): Promise<string> {
  world.clock.advance(1);
  return (await world.submit({ ...needing(gpus), ...more })).id;
}

/** The GPU of each task that has started, in order. */
const placed = () =>
  world.runner.launched.map(({ environment }) => environment["CUDA_VISIBLE_DEVICES"]).join("");
const reasonOf = async (id: string) => (await world.find(id)).reason;
const used = async () => (await world.engine.control.nodes())[0]?.resources?.used;

async function end(id: string): Promise<void> {
  world.runner.end(id);
  await world.reaches(id, "SUCCESS");
}

it.each([
  [0.25, 4, 2],
  [0.1, 10, 2],
  [0.33, 3, 1.98],
  [0.18, 5, 1.8],
  [0.6, 1, 1.2],
])("fits %d on a GPU %d times, and fills one before the next", async (share, times, gpus) => {
  await start();
  for (let count = 0; count <= 2 * times; count += 1) await submit(share);
  expect(placed()).toBe("a".repeat(times) + "b".repeat(times));
  expect(await used()).toEqual({ gpus, license: 0 });
  expect(countThatFit(needing(share), { capacity: capacity.amounts, used: {} })).toBe(2 * times);
});

it("takes the fullest GPU and never parts of two, also after a restart", async () => {
  await start();
  await submit(0.6);
  await submit(0.7);
  world = await world.restart(node);
  await submit(0.04);
  expect(await reasonOf(await submit(0.5))).toBe("needs 0.5 GPUs; no GPU has more than 0.4 free");
  expect(placed()).toBe("abb");
});

it("counts a share of a GPU that the node no longer lists", async () => {
  await start();
  const old = await submit(0.5);
  world = await world.restart({ ...node, capacity: { amounts: { gpus: 1 }, gpus: ["c"] } });
  const next = await submit(1);
  expect(placed()).toBe("a");
  await end(old);
  await world.reaches(next, "RUNNING");
});

it.each([1, 0.9])("lets no smaller share starve a task that needs %d", async (gpus) => {
  await start();
  const [first, second] = [await submit(0.5), await submit(0.25), await submit(1)];
  const large = await submit(gpus);
  const small = await submit(0.25);
  await end(first);
  expect(await reasonOf(small)).toContain(`kept for task ${large.slice(0, 8)}`);
  await end(second);
  await world.reaches(large, "RUNNING");
  expect(placed()).toBe("aaba");
});

it("fills a GPU that the task ahead does not need", async () => {
  await start();
  await submit(0.5, needing(0.5, { license: 1 }));
  await submit(1, needing(1, { license: 1 }));
  await submit(0.5);
  await submit(0.5);
  expect(placed()).toBe("aa");
  expect(await reasonOf(await submit(2))).toBe("needs 2 GPUs; only 1 GPU entirely free");
});

it("replaces a share as a whole in an edit", async () => {
  await start(0);
  const id = await submit(2);
  for (const [change, resources, requires] of [
    [needing(0.5).resources, { gpus: 0.5 }, ["gpu-shares", "resources"]],
    [{ gpus: 1 }, { gpus: 1 }, ["resources"]],
    [needing(0.25).resources, { gpus: 0.25 }, ["gpu-shares", "resources"]],
    [{ pids: null }, { gpus: 0.25 }, ["gpu-shares", "resources"]],
    [{ gpus: null }, {}, []],
  ] as const) {
    await world.engine.control.edit(id, { resources: change });
    expect(await world.find(id)).toEqual(expect.objectContaining({ resources, requires }));
  }
});

it("lets a step inherit a share, or replace it with a whole GPU", async () => {
  await start();
  const steps =
    'a = { command = "true" }\nb = { command = "true", resources = { gpus = 1 } }\nc = { type = "plain", resources = { gpus = 0.5 } }';
  writeFileSync(join(world.types, "flow.toml"), `resources = { gpus = 0.25 }\n[steps]\n${steps}`);
  await world.submit({ type: "flow" });
  await eventually("all steps have started", () => {
    world.clock.advance(10);
    return placed().length === 3;
  });
  expect(await used()).toMatchObject({ gpus: 1.75 });
});

it("refuses a share with a batch driver, whichever comes first", async () => {
  await start(0);
  const { control } = world.engine;
  const refusal = { code: "FIELD_INVALID", details: { field: "resources.gpus" } };
  const slurm = { driver: "slurm" };
  await expect(submit(0.5, slurm)).rejects.toMatchObject(refusal);
  await expect(control.edit(await submit(0.5), slurm)).rejects.toMatchObject(refusal);
  await expect(control.edit(await submit(1, slurm), needing(0.5))).rejects.toMatchObject(refusal);
});

it("gives each rank of a gang its share, and other nodes see what is left", async () => {
  const cluster = await startVirtualCluster({ desk: { slots: 0 }, one: node, two: node });
  for (const share of [0.6, 0.7])
    await cluster.submit("desk", 60_000, { ...needing(share), gang: 2 });
  await cluster.pass(15_000);
  const seen = await cluster.ask("desk", (control) => control.node("two"));
  expect(seen.resources?.used).toEqual({ gpus: 1.3, license: 0 });
  const { id, reason } = await cluster.submit("desk", 10, needing(0.5));
  expect(reason).toBe("needs 0.5 GPUs; no GPU has more than 0.4 free");
  await cluster.pass(50_000);
  await cluster.reaches("desk", id, "SUCCESS");
});
