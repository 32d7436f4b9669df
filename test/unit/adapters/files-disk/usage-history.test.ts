/**
 * Goal: a usage history is bounded and hidden, and goes wherever its attempt's logs go.
 * Method: real files.
 */
import {
  linkSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { buffer, text } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";

import { expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import { livePath } from "../../../../src/core/log/live.ts";
import { historyName, parseHistory } from "../../../../src/core/resources/history.ts";
import type { ResultFile } from "../../../../src/ports/files.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const id = "0e4f61d2-a1b2-83d4-85f6-0718a1b2c3d4" as TaskId;
const plan = { id, attempt: 1, files: [], include: [], includeFrom: "/" };
const point = {
  at: 1_800_000_000_000,
  durationMs: 5_000,
  cpus: 1.5,
  memoryBytes: 9e9,
  gpuLoad: 87,
  gpuMemoryBytes: 8e10,
};

async function start() {
  const dataDirectory = await tempDirectory();
  const files = createDiskFiles(
    { log: createSilentLog(), clock: createManualClock() },
    { dataDirectory },
  );
  await files.prepare(plan);
  return {
    files,
    path: livePath(files.directoryOf(id), historyName),
    append: (changes = {}) => files.appendUsage!(id, 1, { ...point, ...changes }),
    read: async () =>
      parseHistory(await text(((await files.open(id, historyName, 1)) as ResultFile).read())),
  };
}

it("is in no listing or download, also on a node with a copy", async () => {
  const original = await start();
  const copy = await start();
  original.append();
  const archive = await original.files.pack(id, 1, { withHistory: true });
  await (await copy.files.stageCopy(archive!)).place(id, 1);
  for (const { files, read } of [original, copy]) {
    expect(await read()).toEqual([point]);
    expect(await files.open(id, "")).toMatchObject({ entries: [] });
    expect(String(gunzipSync(await buffer((await files.pack(id))!)))).not.toContain(historyName);
  }
});

it("stays with its attempt, and is removed with the task", async () => {
  const { files, path, append, read } = await start();
  append();
  await files.prepare({ ...plan, attempt: 2 });
  expect(await read()).toEqual([point]);
  expect(await files.open(id, historyName)).toBeUndefined();
  await files.remove(id);
  expect(readdirSync(dirname(path))).toEqual([]);
});

it("replaces a damaged file, stays within its limit, and keeps an early peak", async () => {
  const { path, append, read } = await start();
  writeFileSync(path, Buffer.alloc(2 * limits.historyBytesMax, 0xff));
  append({ memoryBytes: 7e10 });
  for (let n = 1; n < 5_000; n += 1) append({ at: point.at + n * 5_000 });
  expect(statSync(path).size).toBeLessThanOrEqual(limits.historyBytesMax);
  const points = await read();
  expect(points[0]).toMatchObject({ cpus: 1.5, memoryBytes: 7e10 });
  expect(points.reduce((sum, { durationMs }) => sum + durationMs, 0)).toBe(5_000 * 5_000);
});

it("writes through no link", async () => {
  const { files, path, append, read } = await start();
  const other = `${await tempDirectory()}/other`;
  writeFileSync(other, "kept");
  symlinkSync(other, path);
  expect(append).toThrow("ELOOP");
  expect(await files.open(id, historyName)).toBeUndefined();
  rmSync(path);
  linkSync(other, path);
  symlinkSync(other, `${path}.new`);
  append();
  expect(await read()).toEqual([point]);
  expect(readFileSync(other, "utf8")).toBe("kept");
});
