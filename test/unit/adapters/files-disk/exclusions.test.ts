/** A real disk: the node leaves out and names the same as a client's own filter does. */
import { symlinkSync } from "node:fs";
import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import { readTarball, type TarEntry } from "../../../../src/archive/read-tar.ts";
import { checkExclude, withoutExcluded } from "../../../../src/client/files/exclude.ts";
import { inEachFolder } from "../../../../src/core/output/exclude.ts";
import type { ArchivePart } from "../../../../src/core/task/results.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { filesAt } from "../../../support/round-trip.ts";
import { taskIdAt } from "../../../support/stored.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const paths = [
  ".git/logs/HEAD",
  ".venv/bin/activate",
  ".venv/pyvenv.cfg",
  "a.log",
  "blanket.stdout.log",
  "logs/.b.log",
  "sub/logs",
  "sub/ml/conda-meta/history",
];

async function open() {
  const ports = { log: createSilentLog(), clock: createManualClock(Date.now()) };
  const files = createDiskFiles(ports, { dataDirectory: await tempDirectory() });
  const id = taskIdAt(1);
  await files.prepare({ id, attempt: 1, files: [], include: [], includeFrom: "/" });
  const task = filesAt(files.directoryOf(id));
  task.write(Object.fromEntries(paths.map((path) => [path, "frogs"])));
  const pack = async (part: ArchivePart) =>
    readTarball((await files.pack(id, 1, part)) ?? Readable.from([]));
  return { ...task, pack, measure: (part: ArchivePart) => files.tarBytes(id, 1, part) };
}

async function contentsOf(entries: AsyncIterable<TarEntry>) {
  const all = await Array.fromAsync(entries);
  return {
    files: all.flatMap((one) => (one.kind === "file" ? one.name : [])),
    named: all.flatMap((one) => (one.kind === "omissions" ? one.omissions.named : [])),
  };
}

test.each([
  [".venv", [".venv/"]],
  ["logs", ["logs/", "sub/logs"]],
  ["logs/", ["logs/"]],
  ["./logs", ["logs/"]],
  ["*.log", ["a.log", "logs/.b.log"]],
  ["/[a-c].l?g", ["a.log"]],
  ["sub/**", ["sub/logs", "sub/ml/"]],
  ["sub/**/history", ["sub/ml/conda-meta/history"]],
  [".git", [".git/"]],
  ["HEAD", []],
  [inEachFolder("logs"), ["sub/logs"]],
])("%s leaves out %j", async (pattern, leftOut) => {
  const { pack } = await open();
  const sent = await contentsOf(await pack({ exclude: [pattern] }));
  expect(sent.named.map(({ path }) => path)).toEqual(leftOut);
  expect(sent.files).toEqual(paths.filter((path) => !leftOut.some((one) => path.startsWith(one))));
  expect(await contentsOf(withoutExcluded(await pack({}), [pattern]))).toEqual(sent);
});

test("an environment is named once with its size, and is not in the tarball's size", async () => {
  const { pack, measure, write, at } = await open();
  write({ ".venv/large": "x".repeat(100_000) });
  symlinkSync("/usr/bin/python3", at(".venv/bin/python"));
  symlinkSync("../sub", at("logs/conda-meta"));
  expect((await contentsOf(await pack({ environments: false }))).named).toEqual([
    { path: ".venv/", reason: expect.stringContaining("100 KB"), isLoss: false },
    { path: "sub/ml/", reason: expect.stringContaining("5 B"), isLoss: false },
  ]);
  expect(await measure({ environments: false })).toBeLessThan(100_000);
});

test("an invalid pattern is refused", () => {
  for (const pattern of ["", ".", "/", "../a", "!a", "a\\b", "a".repeat(2_000)])
    expect(() => checkExclude([pattern])).toThrow(
      expect.objectContaining({ code: "COMMAND_INVALID" }),
    );
});
