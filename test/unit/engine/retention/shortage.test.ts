/**
 * Goal: a node that is short of space deletes what matters least, no more than it must, and never
 * the only copy of a result that stays.
 * Method: a whole engine on doubles. Its disk has the room that the test says, plus what is freed.
 */
import { Readable } from "node:stream";

import { afterEach, beforeEach, expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { diskFull, endFaults, setFault } from "../../../doubles/faulty-level.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

const dayMs = 24 * 3_600_000;
const totalBytes = 2 ** 40;

let world: EngineWorld;
/** The room if the node had no files. */
let emptyRoom: number;
let reads: number;
const tasks = new Set<TaskId>();

function usedBytes(): number {
  const texts = [...tasks].flatMap((id) =>
    world.files.has(id) ? Object.values(world.files.contents(id)) : [],
  );
  const blobs = tasks.size === 0 ? [] : world.files.blobs().map(world.files.heldBytes);
  return texts.join("").length + blobs.reduce((sum, bytes) => sum + bytes, 0);
}

beforeEach(async () => {
  emptyRoom = totalBytes - limits.diskShortBytes;
  reads = 0;
  tasks.clear();
  world = await createEngineWorld({ uploadBytesMax: 1e6 }, (ports) => ({
    ...ports,
    host() {
      const freeBytes = limits.diskShortBytes + emptyRoom - usedBytes();
      return { ...ports.host(), disk: { freeBytes, totalBytes } };
    },
    files: {
      ...ports.files,
      ids() {
        reads += 1;
        return ports.files.ids();
      },
    },
  }));
});

afterEach(() => {
  endFaults();
  return world.dispose();
});

async function pass(seconds: number): Promise<void> {
  for (let step = 0; step < seconds; step += 1) {
    world.clock.advance(1_000);
    for (let turn = 0; turn < 10; turn += 1) await world.clock.run(0);
  }
}

async function lack(bytes: number): Promise<void> {
  emptyRoom = usedBytes() - bytes;
  await pass(4);
}

async function finish(id: string, files: Record<string, number> = {}, exitCode = 0) {
  await world.reaches(id, "RUNNING");
  tasks.add(id as TaskId);
  for (const [path, bytes] of Object.entries(files))
    world.files.write(id as TaskId, path, "x".repeat(bytes));
  world.runner.end(id, { exitCode });
  await world.reaches(id, exitCode === 0 ? "SUCCESS" : "ERROR");
  world.clock.jump(1_000);
  return id as TaskId;
}

async function run(fields = {}, files = {}): Promise<TaskId> {
  return finish((await world.submit(fields)).id, files);
}

async function upload(letter: string) {
  const bytes = Readable.from([Buffer.from(letter.repeat(100))]);
  return { path: letter, ...(await world.engine.control.upload(bytes, undefined)) };
}

async function schedule(name: string, exitCodes: readonly number[], settings = {}, files = []) {
  const { control } = world.engine;
  const task = { type: "plain", environment: {}, tags: [], files };
  const definition = { ...scheduleDefaults, when: "0 0 29 2 *", task, ...settings };
  await control.setSchedule(name, { definition }, "test");
  const runs: TaskId[] = [];
  for (const exitCode of exitCodes) {
    const [{ id }] = await control.runSchedule(name, "test");
    runs.push(await finish(id, { dump: 100 }, exitCode));
  }
  return runs;
}

const environment = { ".venv/.gitignore": 0, ".venv/pyvenv.cfg": 0, ".venv/lib/torch": 100 };
const hasEnvironment = (id: TaskId) => ".venv/lib/torch" in world.files.contents(id);
const hasBlob = ({ sha256 }) => world.files.blobs().includes(sha256);
const isShort = async () => (await world.engine.control.nodes())[0].isShortOfSpace === true;

it("deletes in order, stops once it has room, and says what it deleted", async () => {
  const { control } = world.engine;
  const [old, unused] = [await upload("o"), await upload("u")];
  const model = await run({ files: [old] }, { model: 1_000, ...environment });
  world.clock.jump(8 * dayMs);
  const runs = await schedule("nightly", [0, 0, 0]);
  await control.remove(await run({ files: [unused] }));
  const kept = () => [
    hasBlob(unused),
    hasEnvironment(model),
    hasBlob(old),
    ...runs.map((id) => world.files.has(id)),
  ];
  for (let deleted = 1; deleted <= 5; deleted += 1) {
    await lack(50);
    expect(kept()).toEqual(Array.from({ length: 6 }, (_, index) => index >= deleted));
    expect(await isShort()).toBe(false);
  }

  await lack(50);
  expect(await isShort()).toBe(true);
  expect([world.files.has(runs[2]), "model" in world.files.contents(model)]).toEqual([true, true]);
  expect((await world.find(model)).deletions).toMatchObject([
    { node: "rabbit", what: "environments", why: "shortage", paths: [".venv"] },
    { node: "rabbit", what: "uploads", why: "shortage" },
  ]);
  const message = expect.stringMatching(
    /rabbit deleted .* UTC, because it was short of disk space/,
  );
  await expect(control.retry(model, "test")).rejects.toMatchObject({ code: "FILES_GONE", message });
  const gone = { code: "FILE_UNKNOWN", message };
  await expect(control.result(model, ".venv/lib/torch")).rejects.toMatchObject(gone);
  await expect(control.result(runs[0], "dump")).rejects.toMatchObject(gone);
  await expect(
    control.archive(runs[0], undefined, new AbortController().signal),
  ).rejects.toMatchObject(gone);
  await expect(control.rawLog(runs[0], "stdout", 0)).rejects.toMatchObject(gone);
});

it("keeps outputs, and the uploads that anything else needs", async () => {
  const shared = await Promise.all(["w", "r", "s"].map(upload));
  const alone = await upload("a");
  const model = await run({ files: [...shared, alone], outputs: [".venv"] }, environment);
  await world.submit({ files: [shared[0]], tags: ["absent"] });
  await schedule("nightly", [], {}, [shared[2]]);
  world.clock.jump(8 * dayMs);
  await run({ files: [shared[1]] });
  const before = world.files.blobs();
  await lack(1e6);
  expect(world.files.blobs()).toEqual(before.filter((sha256) => sha256 !== alone.sha256));
  expect(hasEnvironment(model)).toBe(true);
});

it("refuses the retry of a group whose uploads are gone", async () => {
  const { control } = world.engine;
  const { id } = await world.submit({
    files: [await upload("a")],
    array: { items: { kind: "matrix", axes: [{ name: "N", values: ["1"] }] } },
  });
  await pass(1);
  const [member] = await control.list({ parent: id }, { limit: 1 });
  await finish(member.id, {}, 1);
  await pass(2);
  world.clock.jump(8 * dayMs);
  await lack(1e6);
  await expect(control.retry(id, "test")).rejects.toMatchObject({ code: "FILES_GONE" });
});

it("keeps a schedule's last success, and the runs whose number someone chose", async () => {
  const failing = await schedule("failing", [0, 0, 1, 1]);
  const chosen = await schedule("chosen", [0, 0], { keepRuns: 30 });
  await lack(1e6);
  expect(failing.map((id) => world.files.has(id))).toEqual([false, true, false, true]);
  expect(chosen.map((id) => world.files.has(id))).toEqual([true, true]);
});

it("frees space without its store, and records that afterwards", async () => {
  const [older] = await schedule("nightly", [0, 0]);
  setFault("batch", diskFull);
  await expect(world.submit({})).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
  await lack(50);
  expect(world.files.has(older)).toBe(false);
  endFaults();
  await pass(20);
  expect((await world.find(older)).deletions).toMatchObject([{ what: "files", why: "shortage" }]);
});

it("starts no task after one that has filled the disk, and then reads nothing", async () => {
  const { id } = await world.submit({});
  emptyRoom = 50;
  await finish(id, { model: 100 });
  const next = await world.submit({});
  await pass(10);
  expect(await world.find(next.id)).toMatchObject({
    state: "WAITING",
    reason: expect.stringContaining("rabbit is short of disk space"),
  });
  const before = reads;
  await pass(130);
  expect(reads).toBe(before);

  await world.engine.control.remove(id);
  await pass(3);
  expect((await world.find(next.id)).state).toBe("RUNNING");
});
