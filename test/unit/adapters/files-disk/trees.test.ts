/**
 * Goal: tree parts are unpacked only inside the task's directory, whatever they contain.
 * Method: tar files from our own writer, which accepts any name, on a real disk.
 */
import { existsSync, lstatSync, readdirSync, readFileSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";

import { expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import { tarOf } from "../../../../src/archive/pack.ts";
import { formatTimeList } from "../../../../src/archive/time-list.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { taskIdAt } from "../../../support/stored.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const bytesOf = (text) => Readable.from([Buffer.from(text)]);
const file = (path, text = "x") => ({
  kind: "file",
  path,
  isExecutable: false,
  sizeBytes: text.length,
  read: () => bytesOf(text),
});
const link = (path, target) => ({ kind: "link", path, target });

async function disk(given) {
  const dataDirectory = given ?? (await tempDirectory());
  const ports = { log: createSilentLog(), clock: createManualClock(Date.now()) };
  const files = createDiskFiles(ports, { dataDirectory });
  const id = taskIdAt(1);
  const single = async (path, text) => ({ path, ...(await files.storeBlob(bytesOf(text), 1e6)) });
  return {
    dataDirectory,
    files,
    single,
    directory: files.directoryOf(id),
    part: async (path, entries) => ({
      path,
      unpack: true,
      ...(await files.storeBlob(tarOf(entries), 1e6)),
    }),
    prepare: (uploads) =>
      files.prepare({ id, attempt: 1, files: uploads, include: [], includeFrom: "/" }),
  };
}

it.each([
  ["a parent path", [[file("../escaped")]]],
  ["a reserved name", [[file("./Blanket.stdout.log")]]],
  ["a path below a reserved name", [[file("blanket.progress/x")]]],
  ["a link with a reserved name", [[link("blanket.stdout.log", "other")]]],
  ["a link to the outside", [[file("up/escaped")], [link("up", "..")]]],
  ["a link that leaves through another part's", [[link("up", "here/..")], [link("here", ".")]]],
  ["a file below another part's link", [[file("here/blanket.stdout.log")], [link("here", ".")]]],
])("refuses %s", async (_what, parts) => {
  const { part, prepare, directory } = await disk();
  const uploads = await Promise.all(parts.map((entries) => part(".", entries)));
  await expect(prepare(uploads)).rejects.toMatchObject({ code: "UPLOAD_INVALID" });
  expect(existsSync(join(directory, "../escaped"))).toBe(false);
  expect(readdirSync(directory).filter((name) => /^blanket/i.test(name))).toEqual([]);
});

it("refuses a part that is not a tar file", async () => {
  const { single, prepare } = await disk();
  const upload = { ...(await single("src", "text")), unpack: true };
  await expect(prepare([upload])).rejects.toMatchObject({ code: "UPLOAD_INVALID" });
});

it("lets the later upload win, and creates an empty tree", async () => {
  const { part, single, prepare, directory } = await disk();
  await prepare([
    await single("a", "early"),
    await part(".", [file("a", "tree"), file("b", "tree"), file("in/c", "tree")]),
    await part("in", [file("c", "inner")]),
    await single("b", "late"),
    await part("empty", []),
  ]);
  const read = (path) => readFileSync(join(directory, path), "utf8");
  expect(["a", "b", "in/c"].map(read)).toEqual(["tree", "late", "inner"]);
  expect(readdirSync(join(directory, "empty"))).toEqual([]);
});

it("protects a kept blob from pruning, also after a restart", async () => {
  const { single, dataDirectory } = await disk();
  const [kept, other] = [await single("a", "kept"), await single("b", "other")];
  for (const { sha256 } of [kept, other]) {
    utimesSync(join(dataDirectory, "blobs", sha256.slice(0, 2), sha256), 1, 1);
  }
  expect(await (await disk(dataDirectory)).files.keepBlob(kept.sha256)).toBe(4);
  const { files } = await disk(dataDirectory);
  await files.pruneBlobs(() => false);
  expect(await files.hasBlob(kept.sha256)).toBe(true);
  expect(await files.keepBlob(other.sha256)).toBeUndefined();
});

const timeList = async ({ single }, path, times) => ({
  ...(await single(path, formatTimeList(new Map(Object.entries(times))))),
  isTimes: true,
});
const timeOf = (...parts) => Math.floor(lstatSync(join(...parts)).mtimeMs);

it("gives each entry the time from its tree's list, and a later tar file its own", async () => {
  const made = await disk();
  const entries = [{ kind: "directory", path: "d" }, file("d/a"), link("l", "d"), file("saved")];
  await made.prepare([
    await made.part("src", entries),
    { ...(await made.single("one", "1")), modifiedAt: 6_006 },
    await timeList(made, "src", { "": 1_001, d: 2_002, "d/a": 0, l: 4_004, saved: 1 }),
    await made.part("src", [{ ...file("saved"), modifiedAt: 5_005 }]),
  ]);
  const paths = ["src", "src/d", "src/d/a", "src/l", "src/saved", "one"];
  expect(paths.map((path) => timeOf(made.directory, path))).toEqual([
    1_001, 2_002, 0, 4_004, 5_005, 6_006,
  ]);
});

it("moves times in the future to the past, in their order", async () => {
  const made = await disk();
  const soon = Date.now() + 3_600_000;
  await made.prepare([
    await made.part(".", [file("a"), file("b"), file("c"), file("old")]),
    await timeList(made, ".", { a: soon + 9, b: soon, c: soon + 9, old: 7_000 }),
  ]);
  const [a, b, c, old] = ["a", "b", "c", "old"].map((path) => timeOf(made.directory, path));
  expect({ c, old }).toEqual({ c: a, old: 7_000 });
  expect(b).toBeLessThan(a);
  expect(a).toBeLessThan(Date.now());
});

it("refuses a list of times that it cannot read", async () => {
  const made = await disk();
  const list = { ...(await made.single(".", "1 a\0")), isTimes: true };
  await expect(made.prepare([await made.part(".", [file("a")]), list])).rejects.toMatchObject({
    code: "UPLOAD_INVALID",
  });
});
