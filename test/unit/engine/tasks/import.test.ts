/**
 * Goal: an ended task comes into another cluster with its files, once, stays for its whole
 * retention there, and never comes back to where it was removed.
 * Method: two whole engines on doubles, of which one exports and the other imports.
 */
import { afterEach, beforeEach, expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import type { ExportedTask } from "../../../../src/core/task/exported-task.ts";
import type { PackedAttempt } from "../../../../src/ports/control/export-import.ts";
import { diskFull, endFaults, setFault } from "../../../doubles/faulty-level.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";
import { weekly } from "../../../support/retention.ts";

let here: EngineWorld;
let there: EngineWorld;

beforeEach(async () => {
  here = await createEngineWorld({ ...weekly, name: "rabbit" });
  there = await createEngineWorld({ nodeId: "node-9" as NodeId, name: "otter" });
});

afterEach(async () => {
  endFaults();
  await Promise.all([here.dispose(), there.dispose()]);
});

/** Lets the janitor of the importing node look, and do what it finds. */
async function aRound(): Promise<void> {
  there.clock.advance(120_000);
  for (let turn = 0; turn < 30; turn += 1) await there.clock.run(0);
}

async function exported(): Promise<readonly ExportedTask[]> {
  const tasks: ExportedTask[] = [];
  for await (const task of here.engine.control.export({})) tasks.push(task);
  return tasks;
}

/** Runs a task that leaves a file, and exports it. */
async function carried(): Promise<ExportedTask> {
  const { id } = await here.submit({ environment: { API_KEY: "hush" } });
  const { id: taskId } = await here.reaches(id, "RUNNING");
  here.files.write(taskId as ExportedTask["record"]["id"], "note", "written");
  here.runner.end(id);
  await here.reaches(id, "SUCCESS");
  const task = (await exported()).find((each) => each.id === id);
  if (task === undefined) throw new Error("it was not exported");
  return task;
}

async function* archivesOf({ record }: ExportedTask): AsyncGenerator<PackedAttempt> {
  const bytes = await here.files.pack(record.id);
  if (bytes !== undefined) yield { attempt: 1, bytes };
}

const take = (task: ExportedTask) => there.engine.control.import(task, archivesOf(task));

async function noteOf(id: string): Promise<string> {
  const node = await there.engine.control.result(id, "note");
  if (node.kind !== "file") throw new Error("it is no file");
  let text = "";
  for await (const part of node.read()) text += new TextDecoder().decode(part);
  return text;
}

it("is shown as it was, with its files and the name of its node", async () => {
  const task = await carried();
  const { created, task: taken } = await take(task);
  expect(created).toBe(true);
  const { record, nodes, resultDir: _resultDir, voters: _voters, copies: _copies, ...facts } = task;
  expect(taken).toMatchObject({ ...facts, node: "rabbit", defaultEnv: { API_KEY: "***" } });
  expect(record.decided.spec.environment).toEqual({ API_KEY: "hush" });
  expect(Object.values(nodes)).toEqual(["rabbit"]);
  expect(await noteOf(task.id)).toBe("written");
});

it("changes nothing a second time, also after a restart", async () => {
  const task = await carried();
  const { task: first } = await take(task);
  there = await there.restart();
  expect(await take(task)).toMatchObject({ created: false, task: { id: first.id } });
  expect(await there.engine.control.count({})).toBe(1);
  expect(await noteOf(task.id)).toBe("written");
});

it("stays for its retention from then on, however old it is", async () => {
  const task = await carried();
  there.clock.jump(3 * limits.retentionMs);
  await take(task);
  await aRound();
  expect((await there.find(task.id)).state).toBe("SUCCESS");
  there.clock.jump(limits.retentionMs);
  await aRound();
  await expect(there.find(task.id)).rejects.toMatchObject({ code: "TASK_UNKNOWN" });
  await expect(take(task)).rejects.toMatchObject({ code: "TASK_GONE" });
});

it("does not come back where it was removed by hand", async () => {
  const task = await carried();
  await here.engine.control.remove(task.id);
  const again = here.engine.control.import(task, archivesOf(task));
  await expect(again).rejects.toMatchObject({ code: "TASK_GONE" });
});

it("leaves nothing where it breaks off, and can be taken in again", async () => {
  const task = await carried();
  async function* broken(): AsyncGenerator<PackedAttempt> {
    yield* archivesOf(task);
    throw new Error("the connection broke off");
  }
  await expect(there.engine.control.import(task, broken())).rejects.toThrow("broke off");
  expect(there.files.has(task.record.id)).toBe(false);
  setFault("batch", diskFull);
  await expect(take(task)).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
  endFaults();
  await there.clock.run(60_000);
  expect((await take(task)).created).toBe(true);
});

it("can be submitted anew", async () => {
  const task = await carried();
  await take(task);
  const again = await there.engine.control.retry(task.id, "local");
  expect(again).toMatchObject({ retryOf: task.id, type: task.type });
});

it("is exported only once it has ended, and by time and type", async () => {
  const { record } = await carried();
  await here.submit({ type: "gpu" });
  expect((await exported()).map(({ id }) => id)).toEqual([record.id]);
  const { control } = here.engine;
  const later = { finishedAfter: here.clock.now() + 1 };
  for await (const task of control.export(later)) expect(task).toBeUndefined();
  for await (const task of control.export({ types: ["gpu"] })) expect(task).toBeUndefined();
});
