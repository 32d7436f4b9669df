/**
 * Goal: a task that saves again and again needs room for three checkpoints on any node, and a full
 * disk costs neither its progress nor a slot.
 * Method: whole engines in virtual time. The copies are counted after each write of a file.
 */
import { describe, expect, it } from "vitest";

import { noRoom } from "../../../../src/core/output/large-files.ts";
import type { Files } from "../../../../src/ports/files.ts";
import { createTransfers, largeBytes } from "../../../sim/host/sim-transfers.ts";
import { createChance } from "../../../support/chance.ts";
import { startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { backUp, newNames, restore } from "../backup/steps.ts";

const hourMs = 3_600_000;
const full = () => noRoom("the node", 300e6, 100e6);

async function start(names = trio, member = {}) {
  const lacksRoom = { toPrepare: new Set<string>(), toSave: new Set<string>() };
  const hooks = { beforeKeep: async () => {}, beforeFetch: async () => {} };
  const directories = new Map(names.map((name) => [name, new Map<string, [string, number]>()]));
  const epochs: number[] = [];
  let peak = 0;

  function copiesOn(name: string): number {
    const files = lab.machines[name].files();
    const held = [...directories.get(name).values()].filter(
      ([id, attempt]) => files.has(id, attempt) && files.hasFile(id, "ckpt/epoch", attempt),
    );
    return files.blobs().length + held.length;
  }
  const measure = (name: string) => void (peak = Math.max(peak, copiesOn(name)));
  const wrapOn = (name: string) => (files: Files) => ({
    ...files,
    async prepare(plan) {
      if (lacksRoom.toPrepare.has(name)) throw full();
      directories.get(name).set(`${plan.id} ${plan.attempt}`, [plan.id, plan.attempt]);
      await files.prepare(plan);
      measure(name);
    },
    async checkBlob(sha256) {
      await hooks.beforeFetch();
      return files.checkBlob(sha256);
    },
    async keepBlob(sha256) {
      measure(name);
      await hooks.beforeKeep();
      return files.keepBlob(sha256);
    },
    packCheckpoint: (id, attempt, wanted) =>
      files.packCheckpoint(id, attempt, {
        ...wanted,
        async beforeStore() {
          await wanted.beforeStore();
          if (lacksRoom.toSave.has(name)) throw full();
        },
      }),
  });
  const byName = Object.fromEntries(names.map((name) => [name, { wrapFiles: wrapOn(name) }]));
  const lab = await startGroupCluster(names, member, byName);

  function behave(behaviour): void {
    function compute({ BLANKET_RANK: rank = "0" }, found) {
      if (rank !== "0") return {};
      epochs.push(Number(found["ckpt/epoch"] ?? 0));
      return { "ckpt/epoch": String(epochs.at(-1) + 1), "notes.txt": "other" };
    }
    lab.script["train"] = { compute, ...behaviour };
  }
  behave({ exits: [1] });
  return {
    ...lab,
    lacksRoom,
    hooks,
    epochs,
    behave,
    peak: () => peak,
    train: (fields = {}) => lab.job("train", { checkpointPaths: ["ckpt"], ...fields }),
    attempts: (count) => lab.until(`attempt ${count}`, async () => epochs.length >= count),
    waits: (task, cause) =>
      lab.until(cause, async () => {
        const found = await lab.find(task);
        return found.cause === cause && found;
      }),
    /** Saves like `blanket checkpoint --file`. */
    save({ id, node }, epoch: number, padding = 0) {
      lab.machines[node].files().write(id, "ckpt/epoch", String(epoch) + " ".repeat(padding));
      return lab.at((control) => control.checkpoint(id, String(epoch), undefined, ["ckpt"]), node);
    },
  };
}

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index);

describe("no node has more than three copies", () => {
  it.for([
    ["after failures", ["rabbit"], { exits: [1] }, {}],
    ["after failures on changing nodes", trio, { exits: [1] }, {}],
    ["after kills, which keep the checkpoint before", trio, { exits: [137] }, {}],
    ["in a gang", trio, { runMs: hourMs }, { gang: 3, timeoutMs: 2_000 }],
  ] as const)("%s", async ([, names, behaviour, fields]) => {
    const lab = await start(names);
    lab.behave(behaviour);
    await lab.train({ retries: 7, ...fields });
    for (const count of upTo(8)) await lab.attempts(count + 1);
    expect(lab.epochs).toEqual(upTo(8));
    expect(lab.peak()).toBe(3);
  });

  it("after preemptions, and the other files of earlier attempts stay", async () => {
    const lab = await start(["rabbit"], { slots: 1 });
    lab.behave({ runMs: hourMs });
    const { id } = await lab.train({ preemptible: true });
    for (const count of upTo(5)) {
      await lab.attempts(count + 1);
      await lab.ended(await lab.job("urgent"));
    }
    expect([lab.epochs.slice(0, 5), lab.peak()]).toEqual([upTo(5), 3]);
    const has = (path: string) => lab.machines.rabbit.files().hasFile(id, path, 2);
    expect([has("ckpt/epoch"), has("notes.txt")]).toEqual([false, true]);
  });

  it("with a cleanup after each attempt", async () => {
    const lab = await start(["rabbit"]);
    await lab.apply("tidied", 'command = "train"\n[cleanup]\ncommand = "tidy"');
    const fields = { type: "tidied", checkpointPaths: ["ckpt"], retries: 5 };
    await lab.submit(fields);
    for (const count of upTo(6)) await lab.attempts(count + 1);
    expect(lab.runsOf("tidy").length).toBeGreaterThan(4);
    expect([lab.epochs, lab.peak()]).toEqual([upTo(6), 3]);
  });

  it.for([0, largeBytes])("in a loop of saves with %i more bytes", async (padding) => {
    const transfers = createTransfers(createChance(7), { received() {}, forwarded() {} });
    const lab = await start(trio, { transfers });
    lab.behave({ runMs: hourMs });
    await lab.job("train");
    const run = await lab.started("train");
    for (const epoch of upTo(12)) await lab.save(run, epoch, padding);
    await lab.pass(2_000);
    expect(lab.peak()).toBe(3);
    const blobs = trio.flatMap((name) => lab.machines[name].files().blobs());
    expect(new Set(blobs).size).toBe(1);
    expect(blobs.length).toBeGreaterThan(1);
  });
});

it("a backup has the files of a task that saves meanwhile", async () => {
  const lab = await start(["rabbit"]);
  lab.behave({ runMs: hourMs });
  await lab.job("train");
  const run = await lab.started("train");
  await lab.save(run, 1);
  lab.hooks.beforeKeep = async () => {
    lab.hooks.beforeKeep = async () => {};
    lab.machines.rabbit.files().write(run.id, "ckpt/epoch", "2");
    await lab.machines.rabbit.ask((control) =>
      control.checkpoint(run.id, "2", undefined, ["ckpt"]),
    );
  };
  const target = await start(newNames);
  await restore(target, await backUp(lab));
  await target.ended(await target.retry(await target.ended(run)));
  expect(target.epochs).toEqual([2]);
});

it.for(trio)("an export through %s has a checkpoint that the task supersedes", async (name) => {
  const lab = await start();
  lab.behave({ runMs: hourMs });
  await lab.job("train");
  const run = await lab.started("train");
  await lab.save(run, 1);
  await lab.pass(2_000);
  const [{ record }] = await lab.at(
    (control) => Array.fromAsync(control.export({ isAll: true })),
    name,
  );
  await lab.save(run, 2);
  await lab.save(run, 3);
  await lab.pass(2_000);
  const { sha256, sizeBytes } = record.checkpoint.tree;
  const chunks = await lab.at(
    async (control) => Array.fromAsync((await control.exportUpload(run.id, sha256)).read()),
    name,
  );
  expect(Buffer.concat(chunks)).toHaveLength(sizeBytes);
});

describe("an attempt that cannot be prepared", () => {
  it("says what is missing, frees its slot, and uses no retry", async () => {
    const lab = await start(["rabbit"], { slots: 1 });
    lab.behave({});
    lab.lacksRoom.toPrepare.add("rabbit");
    const task = await lab.train();
    await lab.pass(20_000);
    const reason = "cannot prepare it: the disk is full (200 MB missing)";
    expect(await lab.waits(task, "disk-full")).toMatchObject({ reason: `rabbit ${reason}` });
    const { nodes } = await lab.at((control) => control.why(task.id));
    expect(nodes).toMatchObject([{ node: "rabbit", reason }]);
    lab.lacksRoom.toPrepare.clear();
    await lab.ended(await lab.job("other"));
    expect(await lab.ended(task)).toMatchObject({ state: "SUCCESS" });
    expect(lab.labels()).toEqual(["other", "train"]);
  });

  it.for([{}, { gang: 2 }])("moves to a node with room (%j)", async (fields) => {
    const lab = await start([...trio, "stoat"]);
    lab.behave({});
    const [withRoom, without] = [
      ["badger", "stoat"],
      ["rabbit", "otter"],
    ];
    for (const name of without) lab.lacksRoom.toPrepare.add(name);
    for (let round = 0; round < 3; round += 1)
      expect(await lab.ended(await lab.train(fields))).toMatchObject({ state: "SUCCESS" });
    expect(lab.runs.filter(({ node }) => !withRoom.includes(node))).toEqual([]);
  });

  it("keeps its claim during a slow transfer, unless it is preempted", async () => {
    const lab = await start(["rabbit"], { slots: 1 });
    const transfer = Promise.withResolvers<void>();
    lab.hooks.beforeFetch = () => transfer.promise;
    const task = await lab.train({ preemptible: true, retries: 1 });
    await lab.pass(600_000);
    expect(await lab.find(task)).toMatchObject({ state: "CLAIMED", attempt: 2 });
    const urgent = await lab.job("urgent");
    await lab.pass(3_000);
    expect((await lab.find(urgent)).state).toBe("SUCCESS");
    transfer.resolve();
    await lab.ended(task);
    expect(lab.epochs).toEqual([0, 1]);
  });

  it("keeps no node of a gang that needs the full one", async () => {
    const lab = await start(["rabbit", "otter"], { slots: 1 });
    lab.behave({});
    lab.lacksRoom.toPrepare.add("otter");
    const gang = await lab.train({ gang: 2 });
    await lab.pass(20_000);
    expect((await lab.find(gang)).reason).toContain("otter cannot prepare it: the disk is full");
    await lab.ended(await lab.job("other", { tags: ["rabbit"] }));
    lab.lacksRoom.toPrepare.clear();
    expect(await lab.ended(gang)).toMatchObject({ state: "SUCCESS" });
  });
});

describe("a save that finds the disk full", () => {
  it("says so, and later attempts and a retry go on from the files on that node", async () => {
    const lab = await start();
    for (const name of trio) lab.lacksRoom.toSave.add(name);
    const task = await lab.ended(await lab.train({ retries: 2 }));
    expect(task.reason).toContain("the disk is full (200 MB missing)");
    lab.lacksRoom.toSave.clear();
    const retry = await lab.ended(await lab.retry(task));
    expect(lab.epochs).toEqual(upTo(6));
    expect(new Set(lab.runs.slice(0, 4).map(({ node }) => node)).size).toBe(1);
    expect(retry.checkpointBytes).toBeGreaterThan(0);
    expect(lab.peak()).toBeLessThanOrEqual(3);
  });

  it.for([
    ["waits for that node", 30_000, 1],
    ["waits no longer than the work would take again", hourMs, 0],
  ] as const)("%s", async ([, busyMs, epoch]) => {
    const lab = await start(trio, { slots: 1 });
    for (const name of trio) lab.lacksRoom.toSave.add(name);
    lab.behave({ runMs: hourMs });
    const task = await lab.train({ preemptible: true });
    const { node } = await lab.started("train");
    lab.script["urgent"] = { runMs: busyMs };
    await lab.job("urgent", { tags: [node] });
    expect((await lab.waits(task, "unsaved-checkpoint")).reason).toContain(`leaves it to ${node}`);
    await lab.attempts(2);
    expect(lab.epochs).toEqual([0, epoch]);
    // Files that were neither saved nor taken over stay.
    await lab.pass(2_000);
    expect(lab.machines[node].files().hasFile(task.id, "ckpt/epoch", 1)).toBe(epoch === 0);
  });
});
