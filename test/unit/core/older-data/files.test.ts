/**
 * Goal: the archives, pack logs and files of items of every release are read whole.
 * Method: the disk adapter reads the files that write-fixtures.ts took from each release.
 */
import { execFileSync } from "node:child_process";
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { Compile } from "typebox/compile";
import { expect, test } from "vitest";

import { createKeptTasks } from "../../../../src/adapters/files-disk/kept-tasks.ts";
import { readHole } from "../../../../src/adapters/files-disk/log-holes.ts";
import { Task } from "../../../../src/contract/routes/task.ts";
import { readStoredItems } from "../../../../src/core/group/item-file.ts";
import { parseReport, reportName } from "../../../../src/core/pack/report.ts";
import { itemFiles } from "../../../../src/engine/items/item-files.ts";
import { archivedTasks } from "../../../../src/engine/query/archived-tasks.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const fixture = (name: string) => join(import.meta.dirname, "fixtures", name);
const mebibyte = 1024 * 1024;

test.each([
  ["0.1.0", 1],
  ["0.2.0", 2],
  ["0.3.0", 2],
  ["0.4.0", 2],
])("the tasks that %s archived have every field of a task", async (release, count) => {
  const directory = await tempDirectory();
  copyFileSync(fixture(`archive-${release}.jsonl.gz`), join(directory, "list.jsonl.gz"));
  const files = createKeptTasks(undefined, directory, undefined);
  const tasks = await archivedTasks(files, { members: true }, { limit: 10 });
  expect(tasks).toHaveLength(count);
  for (const task of tasks) {
    expect(Task.required.filter((field) => !(field in task))).toEqual([]);
    expect([...Compile(Task).Errors(task)]).toEqual([]);
    expect(task).toMatchObject({ state: "SUCCESS", submittedBy: "local", retries: 0 });
  }
});

test("each item of a pack of 0.3.0 lacks its part of the hole in the pack's log", async () => {
  const directory = await tempDirectory();
  execFileSync("tar", ["-xzf", fixture("pack-0.3.0.tar.gz"), "-C", directory]);
  const report = parseReport(readFileSync(join(directory, reportName), "utf8"), "3.");
  const files = { logHole: async (_id, stream) => readHole(directory, stream) };
  const holes = [...report.values()].map(({ index, run }) =>
    itemFiles({ files, index, run: () => run, knownSize: async () => 6 * mebibyte }).logHole(
      "pack",
      "stdout",
    ),
  );
  // Each item wrote 2 MiB, and the pack's log lacks the bytes from 1 MiB to 4 MiB.
  expect(await Promise.all(holes)).toEqual([
    { from: mebibyte, to: 2 * mebibyte },
    { from: 0, to: 2 * mebibyte },
    undefined,
  ]);
});

test("the items that 0.5.0 stored as UTF-16 without a byte order mark stay the same", () => {
  const bytes = readFileSync(fixture("items-0.5.0.bin"));
  expect([...bytes.subarray(0, 2)]).toEqual([0x6f, 0]);
  const items = readStoredItems(bytes, "lines", "items");
  expect([items.count, items.at(0).text, items.at(1).text]).toEqual([2, "otter", "badger"]);
});
