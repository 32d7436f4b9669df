/** Goal: a task's link to a data set is made last, and no reader of its directory sees it. */
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import { unpackArchive } from "../../../../src/archive/unpack.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import type { ArchivePart } from "../../../../src/core/task/results.ts";
import type { DirectoryPlan } from "../../../../src/ports/directory-plan.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { treeOf } from "../../../support/tarballs.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const id = "00000000-0000-8000-8000-0000000000a1" as TaskId;

async function* chunksOf(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}

async function open(...paths: readonly string[]) {
  const dataDirectory = await tempDirectory();
  const deps = { log: createSilentLog(), clock: createManualClock(Date.now()) };
  const files = createDiskFiles(deps, { dataDirectory });
  const target = join(dataDirectory, "datasets/cats", "a".repeat(64));
  mkdirSync(target, { recursive: true });
  writeFileSync(join(target, "labels.json"), "x".repeat(100_000));
  const links = paths.map((path) => ({ path, target, reference: "cats@1" }));
  const blob = await files.storeBlob(chunksOf("upload"), 100);
  return {
    files,
    target,
    task: files.directoryOf(id),
    upload: (path: string) => ({ files: [{ path, ...blob }] }),
    prepare: (fields?: Partial<DirectoryPlan>) =>
      files.prepare({ id, attempt: 1, files: [], include: [], includeFrom: "/", links, ...fields }),
    async download(part?: ArchivePart) {
      const into = await tempDirectory();
      const { omissions } = await unpackArchive((await files.pack(id, 1, part))!, into);
      return { paths: Object.keys(treeOf(into)).toSorted(), lost: omissions?.count ?? 0 };
    },
  };
}

test("the task reads through the links, and nothing else does", async () => {
  const { files, target, task, prepare, upload, download } = await open("cats", "in/more/cats");
  await prepare(upload("in/a.txt"));
  expect(readFileSync(join(task, "in/more/cats/labels.json"))).toHaveLength(100_000);
  expect(files.wroteNoFiles(id, 1)).toBe(true);
  writeFileSync(join(task, "score.json"), "1");
  symlinkSync(target, join(task, "own.json"));

  expect(await download()).toEqual({ paths: ["in", "in/a.txt", "in/more", "score.json"], lost: 0 });
  expect(await download({ changed: true })).toEqual({ paths: ["score.json"], lost: 0 });
  expect(await files.open(id, "")).toMatchObject({
    entries: [{ name: "in" }, { name: "score.json" }],
  });
  expect(await files.open(id, "cats/labels.json")).toBeUndefined();
  expect(await files.usedBytes(id)).toBeLessThan(100_000);

  const { blob, leftOut } = await files.packCheckpoint(id, 1, { patterns: ["."], bytesMax: 1e6 });
  expect([blob!.sizeBytes < 100_000, leftOut]).toEqual([true, []]);
  const outputs = await files.packOutputs(id, 1, ["**/*.json"], 1e6);
  const packed = outputs.kind === "packed" ? await files.listTree(outputs.blob.sha256) : [];
  expect(packed.map(({ path }) => path)).toEqual(["score.json"]);

  await files.remove(id);
  expect(Object.keys(treeOf(target))).toEqual(["labels.json"]);
});

test("a link to a similar path elsewhere is still reported", async () => {
  const { task, prepare, download } = await open("cats");
  await prepare();
  symlinkSync(`/home/ada/.cache/datasets/downloads/${"a".repeat(64)}`, join(task, "other"));
  expect(await download()).toEqual({ paths: [], lost: 1 });
});

test.each([
  ["in/cats", "in/cats"],
  ["in/cats/new.json", "in/cats"],
  ["in", "in"],
])("an upload at %s is in the way", async (uploaded, path) => {
  const { target, prepare, upload } = await open("in/cats");
  await expect(prepare(upload(uploaded))).rejects.toMatchObject({
    code: "FILE_UNKNOWN",
    details: { path },
  });
  expect(Object.keys(treeOf(target))).toEqual(["labels.json"]);
});

test("so are the unsaved files of an attempt that replaced the link", async () => {
  const { target, task, prepare } = await open("cats");
  await prepare();
  rmSync(join(task, "cats"));
  mkdirSync(join(task, "cats"));
  writeFileSync(join(task, "cats/new.json"), "");
  const unsaved = { id, attempt: 1, patterns: ["**/*.json"], instead: undefined };
  await expect(prepare({ attempt: 2, unsaved })).rejects.toMatchObject({
    code: "FILE_UNKNOWN",
    details: { path: "cats" },
  });
  expect(Object.keys(treeOf(target))).toEqual(["labels.json"]);
});
