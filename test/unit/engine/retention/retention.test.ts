/**
 * Goal: ended tasks stay as long as their type, or else the node that took them, has said, and
 * their files take no more room than they may.
 * Method: a whole engine on doubles, with types of the test's own and a clock that it moves.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import { diskFull, endFaults, setFault } from "../../../doubles/faulty-level.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

let world: EngineWorld;
const emptyDisk = { freeBytes: 1_000_000, totalBytes: 1_000_000 };
let disk = emptyDisk;
let diskUsedBytes: number | undefined;
let measured = 0;
/** Its files can't be deleted. */
let stuck: TaskId | undefined;
/** Its files can't be packed. */
let unreadable: TaskId | undefined;
let removals: TaskId[];
let isArchiveFull = false;

beforeEach(async () => {
  disk = emptyDisk;
  diskUsedBytes = undefined;
  measured = 0;
  isArchiveFull = false;
  stuck = unreadable = undefined;
  removals = [];
  world = await createEngineWorld({ retention: { errorMs: 2 * dayMs } }, (ports) => ({
    ...ports,
    host: () => ({ ...ports.host(), disk, diskUsedBytes }),
    files: {
      ...ports.files,
      usedBytes(id) {
        measured += 1;
        return ports.files.usedBytes(id);
      },
      async remove(id) {
        removals.push(id);
        if (id === stuck) throw new Error("it belongs to root");
        await ports.files.remove(id);
      },
      async keep(task) {
        if (isArchiveFull || task.id === unreadable) throw new Error("the disk is broken");
        await ports.files.keep(task);
      },
    },
  }));
  addType("brief", '[retention]\nsuccess = "1h"');
  addType("bulky", "[retention]\nmax_bytes = 100");
});

afterEach(() => {
  endFaults();
  return world.dispose();
});

function addType(name: string, more: string): void {
  writeFileSync(join(world.types, `${name}.toml`), `command = "true"\n${more}\n`);
}

/** Lets the janitor look once after so much time. */
async function pass(ms: number): Promise<void> {
  world.clock.jump(ms);
  world.clock.advance(60_001);
  for (let turn = 0; turn < 30; turn += 1) await world.clock.run(0);
}

async function ended(type: string, exitCode = 0, bytes = 0): Promise<TaskId> {
  const { id } = await world.submit({ type });
  await world.reaches(id, "RUNNING");
  world.files.write(id as TaskId, "out", "x".repeat(bytes));
  world.runner.end(id, { exitCode });
  await world.reaches(id, exitCode === 0 ? "SUCCESS" : "ERROR");
  world.clock.jump(1);
  return id as TaskId;
}

async function isKnown(id: string): Promise<boolean> {
  return (await world.engine.control.count({ search: id })) === 1;
}

it("a type's word counts over the node's, and either over the default", async () => {
  const brief = await ended("brief");
  const failed = await ended("brief", 1);
  const plain = await ended("plain");
  await pass(hourMs - 120_000);
  expect(await isKnown(brief)).toBe(true);
  await pass(hourMs);
  expect([await isKnown(brief), await isKnown(failed)]).toEqual([false, true]);
  await pass(2 * dayMs);
  expect([await isKnown(failed), await isKnown(plain)]).toEqual([false, true]);
  await pass(limits.retentionMs);
  expect(await isKnown(plain)).toBe(true);
});

it("what was said at submit counts, whatever the type says later", async () => {
  const id = await ended("brief");
  addType("brief", '[retention]\nsuccess = "30d"');
  await pass(2 * hourMs);
  expect(await isKnown(id)).toBe(false);
});

it("a task with a key stays as long as its key must be known", async () => {
  const submission = { type: "brief", environment: {}, tags: [], files: [], key: "nightly" };
  const { id } = (await world.engine.control.submit(submission, "local")).task;
  await world.reaches(id, "RUNNING");
  world.runner.end(id);
  await world.reaches(id, "SUCCESS");
  await pass(limits.retentionMs - hourMs);
  expect(await isKnown(id)).toBe(true);
  await pass(2 * hourMs);
  expect(await isKnown(id)).toBe(false);
});

it("a key makes another task as soon as its time is over, also where the old one can't be kept", async () => {
  addType("kept", '[retention]\nkeep = "archive"');
  isArchiveFull = true;
  const submission = { type: "kept", environment: {}, tags: [], files: [], key: "weekly" };
  const { id } = (await world.engine.control.submit(submission, "local")).task;
  await world.reaches(id, "RUNNING");
  world.runner.end(id);
  await world.reaches(id, "SUCCESS");
  await pass(limits.retentionMs + hourMs);
  expect(await isKnown(id)).toBe(true);
  expect(await world.engine.control.submit(submission, "local")).toMatchObject({ created: true });
});

it("what its type wants kept is kept by the node that has the files, and what was removed is not", async () => {
  addType("kept", '[retention]\nsuccess = "1h"\nkeep = "archive"');
  const ids = [await ended("kept"), await ended("brief"), await ended("kept")];
  await world.engine.control.remove(ids[2] ?? "");
  const { control } = world.engine;
  expect(await control.archived({}, { limit: 10 })).toEqual([]);
  await pass(2 * hourMs);
  expect(world.files.has(ids[0] as TaskId)).toBe(false);
  const [task, ...others] = await control.archived({}, { limit: 10 });
  expect(others).toEqual([]);
  expect(task).toMatchObject({ id: ids[0], state: "SUCCESS", node: "rabbit" });
  expect(await control.archived({ types: ["brief"] }, { limit: 10 })).toEqual([]);
  expect(await control.archived({ states: ["ERROR"] }, { limit: 10 })).toEqual([]);
  expect(await control.archived({}, { limit: 0 })).toEqual([]);
  await pass(limits.retentionMs);
  expect(await control.archived({}, { limit: 10 })).toHaveLength(1);
});

it("the archive can be filtered and paged", async () => {
  addType("kept", '[retention]\nsuccess = "1h"\nkeep = "archive"');
  const ids = [];
  for (let count = 0; count < 5; count += 1) {
    ids.unshift(await ended("kept"));
    await pass(1_000);
  }
  await pass(2 * hourMs);
  const { archived } = world.engine.control;
  const first = await archived({}, { limit: 2, newestFirst: true });
  const after = { id: first[1].id, createdAt: Date.parse(first[1].createdAt) };
  const rest = await archived({}, { limit: 10, after });
  expect([...first, ...rest].map(({ id }) => id)).toEqual(ids);
  expect(await archived({ search: ids[3] }, { limit: 1 })).toMatchObject([{ id: ids[3] }]);
  expect(await archived({ since: after.createdAt }, { limit: 10 })).toHaveLength(2);
  expect(await archived({ name: "other" }, { limit: 10 })).toEqual([]);
  expect(await archived({ nodes: ["otter"] }, { limit: 10 })).toEqual([]);
});

it("what is kept takes no more than it may, and the oldest of it goes first", async () => {
  addType("kept", '[retention]\nsuccess = "1h"\nkeep = "archive"');
  world = await world.restart({ retention: { archiveBytesMax: 2_000 } });
  const ids = [await ended("kept"), await ended("kept"), await ended("kept")];
  await pass(2 * hourMs);
  const { control } = world.engine;
  expect((await control.archived({}, { limit: 10 })).map(({ id }) => id)).toEqual(ids.slice(1));
  expect(control.status().archiveBytes).toBe(2_000);
  world = await world.restart({ retention: {} });
  disk = { freeBytes: 1_000, totalBytes: 4_000 };
  await pass(0);
  expect((await control.archived({}, { limit: 10 })).map(({ id }) => id)).toEqual(ids.slice(1));
});

it("nothing makes room on a disk whose size is not known", async () => {
  const id = await ended("bulky", 0, 60);
  disk = { freeBytes: 0, totalBytes: 0 };
  await pass(0);
  expect(world.files.has(id)).toBe(true);
});

it("files beyond the bound of their type go, the oldest first, and their tasks stay", async () => {
  const ids = [
    await ended("bulky", 0, 60),
    await ended("bulky", 0, 60),
    await ended("plain", 0, 60),
  ];
  const running = await world.submit({ type: "bulky" });
  world.files.write(running.id as TaskId, "out", "x".repeat(1_000));
  await pass(0);
  expect(ids.map((id) => world.files.has(id))).toEqual([false, true, true]);
  expect(world.files.has(running.id as TaskId)).toBe(true);
  expect(await isKnown(ids[0] ?? "")).toBe(true);
});

it("files that can't be deleted are tried once, and cost newer tasks none of theirs", async () => {
  const ids = [await ended("bulky", 0, 60), await ended("bulky", 0, 60)];
  [stuck] = ids;
  await pass(0);
  await pass(0);
  expect(removals).toEqual([stuck]);
  ids.push(await ended("bulky", 0, 60));
  await pass(0);
  expect(ids.map((id) => world.files.has(id))).toEqual([true, false, true]);
});

it("tasks that can't be kept stay, and the files of others are bounded all the same", async () => {
  addType("kept", '[retention]\nsuccess = "1h"\nkeep = "archive"');
  isArchiveFull = true;
  const ids = [await ended("kept"), await ended("bulky", 0, 60), await ended("bulky", 0, 60)];
  await pass(2 * hourMs);
  expect(ids.map((id) => world.files.has(id))).toEqual([true, false, true]);
  isArchiveFull = false;
  world.clock.advance(10 * 60_000);
  await pass(0);
  expect(await isKnown(ids[0] ?? "")).toBe(false);
  expect(await world.engine.control.archived({}, { limit: 10 })).toMatchObject([{ id: ids[0] }]);
});

it("one task that can't be kept holds up no other, and is told of once", async () => {
  addType("kept", '[retention]\nsuccess = "1h"\nkeep = "archive"');
  const ids = [await ended("kept"), await ended("kept"), await ended("brief")];
  [unreadable] = ids;
  await pass(2 * hourMs);
  await pass(hourMs);
  expect(await Promise.all(ids.map(isKnown))).toEqual([true, false, false]);
  expect(await world.engine.control.archived({}, { limit: 10 })).toMatchObject([{ id: ids[1] }]);
  const told = world.log.entries.filter(({ message }) => message.includes("failed to archive"));
  expect(told).toMatchObject([{ level: "warn", fields: { task: unreadable } }]);
});

it("files are packed once there is room for them, and for what else the node does", async () => {
  addType("kept", '[retention]\nsuccess = "1h"\nkeep = "archive"');
  const id = await ended("kept", 0, 60);
  // It is 50 bytes from being short of space.
  disk = { ...emptyDisk, freeBytes: 80_050 };
  await pass(2 * hourMs);
  expect(await isKnown(id)).toBe(true);
  expect(await world.engine.control.archived({}, { limit: 10 })).toEqual([]);
  disk = emptyDisk;
  world.clock.advance(10 * 60_000);
  await pass(0);
  expect(await world.engine.control.archived({}, { limit: 10 })).toMatchObject([{ id }]);
});

it("no quota applies unless someone has set one", async () => {
  addType("bulky", "");
  const ids = [await ended("plain", 0, 600), await ended("brief", 0, 60)];
  disk = { freeBytes: 340, totalBytes: 1_000 };
  await pass(0);
  expect(ids.map((id) => world.files.has(id))).toEqual([true, true]);
});

it("the node's quota deletes the oldest first, and never the newest", async () => {
  world = await world.restart({ retention: { bytesMax: 100 } });
  disk = { ...emptyDisk, freeBytes: 900_000 };
  const ids = [
    await ended("plain", 0, 10),
    await ended("plain", 0, 80),
    await ended("brief", 0, 30),
  ];
  await pass(0);
  expect(ids.map((id) => world.files.has(id))).toEqual([false, false, true]);
  ids.push(await ended("plain", 0, 500));
  await pass(0);
  expect(ids.map((id) => world.files.has(id))).toEqual([false, false, false, true]);
  expect(await world.find(ids[0])).toMatchObject({
    resultDir: "",
    copies: [],
    deletions: [{ node: "rabbit", what: "files", why: "quota" }],
  });
});

it("no files are measured if the disk only seems full because of reserved blocks", async () => {
  addType("bulky", "");
  world = await world.restart({ retention: { bytesMax: 200 } });
  await ended("plain", 0, 60);
  disk = { freeBytes: 150, totalBytes: 400 };
  diskUsedBytes = 100;
  await pass(0);
  expect(measured).toBe(0);
  diskUsedBytes = 300;
  await pass(0);
  expect(measured).toBe(1);
});

async function fillDisk(): Promise<void> {
  setFault("batch", diskFull);
  await expect(world.submit({})).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
}

it("on a full disk, deletes the files of expired tasks and of those over the quota", async () => {
  addType("archived", '[retention]\nsuccess = "1h"\nkeep = "archive"');
  const expired = await ended("brief", 0, 10);
  const kept = [await ended("plain", 0, 10), await ended("archived", 0, 10)];
  const tooLarge = await ended("bulky", 0, 200);
  kept.push(await ended("bulky", 0, 10));
  const exited = (await world.submit({ type: "bulky" })).id as TaskId;
  const running = (await world.submit({ type: "bulky" })).id as TaskId;
  for (const id of [exited, running]) {
    await world.reaches(id, "RUNNING");
    world.files.write(id, "out", "x".repeat(200));
  }
  await fillDisk();
  world.runner.end(exited, { exitCode: 1 });
  // The store's retries can coincide with a round, which then skips the quota.
  for (const ms of [2 * hourMs, 0]) await pass(ms);
  expect(new Set(removals)).toEqual(new Set([expired, tooLarge]));
  expect(await world.files.ids()).toEqual(expect.arrayContaining([...kept, exited, running]));
});

it("says that a removal deleted only the files if the disk stays full", async () => {
  const id = await ended("plain", 0, 10);
  await fillDisk();
  await expect(world.engine.control.remove(id)).rejects.toMatchObject({
    code: "STORE_UNAVAILABLE",
    message: expect.stringMatching(/files on this node are deleted, but its record is not/),
  });
  expect(removals).toEqual([id]);
});
