/**
 * Goal: what is kept of tasks beyond their time can be read whatever went wrong, and stays whole.
 * Method: real files in a temporary directory, with the damage that a crash does to them.
 */
import {
  mkdir,
  readdir,
  readFile,
  rm,
  stat,
  symlink,
  truncate,
  utimes,
  writeFile,
} from "node:fs/promises";
import { join } from "node:path";

import { expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import type { ExportedTask } from "../../../../src/core/task/exported-task.ts";
import { archivedTasks } from "../../../../src/engine/query/archived-tasks.ts";
import type { Files } from "../../../../src/ports/files.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { shownTask } from "../../../support/shown.ts";
import { endedTask, taskIdAt } from "../../../support/stored.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";
import { noon } from "../../../support/values.ts";

function open(dataDirectory: string): Files {
  const clock = createManualClock(Date.now());
  return createDiskFiles({ log: createSilentLog(), clock }, { dataDirectory });
}

function exported(id: TaskId): ExportedTask {
  return { ...shownTask({ id }), record: endedTask(id), nodes: {} };
}

const attempt: ExportedTask["attempts"][number] = {
  attempt: 1,
  node: "rabbit",
  workerId: "rabbit-1",
  pid: 1,
  startedAt: "2027-01-15T08:00:00.000Z",
  finishedAt: null,
  exitCode: 0,
  signal: null,
  reason: null,
};

async function keptIds(files: Files): Promise<readonly string[]> {
  const ids: string[] = [];
  for await (const list of files.kept()) for await (const { id } of list) ids.push(id);
  return ids.toSorted();
}

it("a list whose end is torn gives the tasks before it, and those that came later", async () => {
  const directory = await tempDirectory();
  const archive = join(directory, "archive");
  const [first, second, third] = [taskIdAt(1), taskIdAt(2), taskIdAt(3)];
  const files = open(directory);
  await files.keep(exported(first));
  const [list = ""] = await readdir(archive);
  const { size: whole } = await stat(join(archive, list));
  await files.keep(exported(second));
  await truncate(join(archive, list), whole + 200);
  const next = open(directory);
  expect(await keptIds(next)).toEqual([first]);
  await next.keep(exported(third));
  expect(await keptIds(next)).toEqual([first, third]);
});

it("the newest tasks are listed without a look at what is older", async () => {
  const directory = await tempDirectory();
  const archive = join(directory, "archive");
  const ids = [1, 2, 3, 4].map(taskIdAt);
  await mkdir(archive);
  const broken = "2026-11-ffffffff.jsonl.gz";
  await writeFile(join(archive, broken), "no list at all");
  await utimes(join(archive, broken), 1, 1);
  const files = open(directory);
  for (const id of ids.slice(0, 2)) await files.keep(exported(id));
  const [second = ""] = (await readdir(archive)).filter((name) => name !== broken);
  await utimes(join(archive, second), 2, 2);
  const next = open(directory);
  for (const id of ids.slice(2)) await next.keep(exported(id));
  const newest = await archivedTasks(next, {}, { limit: 3 });
  expect(newest.map(({ id }) => id)).toEqual(ids.slice(1));
  await expect(archivedTasks(next, {}, { limit: 5 })).rejects.toThrow("header");
  expect(await archivedTasks(next, {}, { limit: 5 }, AbortSignal.abort())).toEqual([]);
});

it("a disk that is full while a task is packed keeps no part of it", async () => {
  const directory = await tempDirectory();
  const id = taskIdAt(1);
  const files = open(directory);
  await files.prepare({ id, attempt: 1, files: [], include: [], includeFrom: "/" });
  const archive = join(directory, "archive");
  await mkdir(archive);
  await symlink("/dev/full", join(archive, `${id}.tar.gz.part`));
  const task = { ...exported(id), attempt: 1, attempts: [attempt] };
  await expect(files.keep(task)).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
  expect(await readdir(archive)).toEqual([]);
});

it("what was packed is not packed again once a part of it is deleted", async () => {
  const directory = await tempDirectory();
  const id = taskIdAt(1);
  const files = open(directory);
  await files.prepare({ id, attempt: 1, files: [], include: [], includeFrom: "/" });
  for (const name of ["a", "b"]) await writeFile(join(files.directoryOf(id), name), name);
  const task = { ...exported(id), attempt: 1, attempts: [attempt] };
  const archive = join(directory, "archive", `${id}.tar.gz`);
  await files.keep(task);
  const packed = await readFile(archive, "base64");
  const anHourLater = noon / 1_000 + 3_600;
  await utimes(archive, anHourLater, anHourLater);
  await rm(join(files.directoryOf(id), "a"));
  await files.keep(task);
  expect(await readFile(archive, "base64")).toBe(packed);
});

it("all tasks that a key has made are kept, each with its files", async () => {
  const directory = await tempDirectory();
  const id = taskIdAt(1);
  const files = open(directory);
  const days = ["2027-01-15", "2027-01-25"];
  for (const day of days) {
    await files.prepare({ id, attempt: 1, files: [], include: [], includeFrom: "/" });
    const createdAt = `${day}T08:00:00.000Z`;
    const task = { ...exported(id), key: "weekly", createdAt, attempt: 1, attempts: [attempt] };
    await files.keep(task);
    await files.remove(id);
  }
  const names = await readdir(join(directory, "archive"));
  expect(names).toEqual(expect.arrayContaining(days.map((day) => `${id}.${day}.tar.gz`)));
  const tasks = await archivedTasks(files, {}, { limit: 10 });
  expect(tasks.map(({ createdAt }) => createdAt.slice(0, 10))).toEqual(days);
});

it("of two tasks that are kept at once one fails, and the other does not", async () => {
  const directory = await tempDirectory();
  const archive = join(directory, "archive");
  const files = open(directory);
  const [first, second, third] = [taskIdAt(1), taskIdAt(2), taskIdAt(3)];
  await files.keep(exported(first));
  const [list = ""] = await readdir(archive);
  await rm(join(archive, list));
  await symlink("/dev/full", join(archive, list));
  const outcomes = await Promise.allSettled([second, third].map((id) => files.keep(exported(id))));
  expect(outcomes.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
  await rm(join(archive, list));
  expect(await keptIds(files)).toHaveLength(1);
});

it("a list that makes room while others are read is left out", async () => {
  const directory = await tempDirectory();
  const archive = join(directory, "archive");
  const ids = [1, 2].map(taskIdAt);
  await open(directory).keep(exported(ids[0] as TaskId));
  const [list = ""] = await readdir(archive);
  await utimes(join(archive, list), 1, 1);
  const files = open(directory);
  await files.keep(exported(ids[1] as TaskId));
  const found: string[] = [];
  for await (const tasks of files.kept()) {
    await rm(join(archive, list), { force: true });
    for await (const { id } of tasks) found.push(id);
  }
  expect(found).toEqual([ids[1]]);
});
