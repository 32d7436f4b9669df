/** Goal: `--get` never undoes the user's work. Method: a directory stands in for the node. */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

import { describe, expect, test } from "vitest";

import { createRoundTrip } from "../../../support/round-trip.ts";
import { treeOf } from "../../../support/tarballs.ts";

const conflict = ".~task-0e4f61d2~";
const ways = [
  { node: "own", changed: false },
  { node: "own", changed: true },
  { node: "copy", changed: false },
  { node: "old", changed: false },
] as const;

describe.each(ways)("in place, from the $node node, changed: $changed", (way) => {
  test("keeps every kind of edit, and saves conflicts beside them", async () => {
    const names = ["edited", "gone", "moved", "dir", "all/a", "mode", "rewritten", "both", "lost"];
    const { root, at, write, start } = await createRoundTrip(
      Object.fromEntries([...names, "touched"].map((name) => [name, "1"])),
    );
    mkdirSync(at("empty"));
    symlinkSync("./edited", at("link"));
    const { task, finish } = await start(way);
    task.write({ "all/a": "1" });
    task.write({ rewritten: "1", both: "3", lost: "3", new: "3", touched: "3", result: "3" });
    for (const path of ["gone", "dir", "all", "empty", "link", "lost"])
      rmSync(at(path), { recursive: true });
    write({ edited: "2", "dir/a": "2", rewritten: "2", both: "2", new: "2", touched: "1" });
    renameSync(at("moved"), at("renamed"));
    chmodSync(at("mode"), 0o755);
    symlinkSync("mode", at("link"));
    const before = treeOf(root);
    const { conflicts, backups } = await finish();
    expect(conflicts.map(({ path }) => path).toSorted()).toEqual(["both", "lost", "new"]);
    expect(backups).toEqual(["touched.~1~"]);
    const three = treeOf(task.root)["result"];
    const added = ["result", "touched", ...["both", "lost", "new"].map((one) => one + conflict)];
    expect(treeOf(root)).toEqual({
      ...before,
      ...Object.fromEntries(added.map((path) => [path, three])),
      "touched.~1~": before["touched"],
      "blanket.stdout.log": expect.any(String),
    });
  });
});

test.each([
  { files: ["src"], get: "." },
  { files: ["src:."], get: "src" },
  { files: ["alias:."], get: "src" },
  { files: ["src/a"], get: "src" },
  { files: [".", "other:src/a"], get: "." },
])("-f $files --get $get is in place", async (options) => {
  const { at, write, texts, start } = await createRoundTrip({ "src/a": "1", other: "0" });
  symlinkSync("src", at("alias"));
  const { finish } = await start(options);
  write({ "src/a": "2" });
  await finish();
  expect(texts()).toEqual({ "src/a": "2", other: "0" });
});

test("keeps an uploaded link to a directory, and writes nothing through it", async () => {
  const { at, texts, run } = await createRoundTrip({ "elsewhere/a": "1", "p/x": "" });
  symlinkSync("../elsewhere", at("p/data"));
  await run({ files: ["p/data"], get: "p" }, { "data/b": "2" });
  expect(readlinkSync(at("p/data"))).toBe("../elsewhere");
  expect(texts()).toEqual({ "elsewhere/a": "1", "p/x": "", [`p/data${conflict}/b`]: "2" });
});

test("another directory gets the task's version of an edited input", async () => {
  const { write, texts, start } = await createRoundTrip({ a: "1" });
  const { finish } = await start({ get: "out" });
  write({ a: "2" });
  await finish();
  expect(texts()).toEqual({ a: "2", "out/a": "1" });
});

test("in place, only a result that the user has changed gets a backup", async () => {
  const { at, write, texts, run } = await createRoundTrip({ "main.c": "" });
  await run({}, { prog: "1", "main.o": "1" });
  write({ "main.o": "mine" });
  utimesSync(at("prog"), 5, 5);
  const { backups, leftovers } = await run({}, { prog: "2", "main.o": "2" });
  expect([backups, leftovers]).toEqual([["main.o.~1~"], []]);
  expect(texts()).toEqual({ "main.c": "", prog: "2", "main.o": "2", "main.o.~1~": "mine" });
});

test("two runs that end at once keep both results", async () => {
  const { texts, start } = await createRoundTrip({ data: "0" });
  const runs = [await start({}), await start({})];
  runs.forEach(({ task }, index) => task.write({ result: String(index) }));
  await Promise.all(runs.map(({ finish }) => finish()));
  const { result, "result.~1~": backup } = texts();
  expect(new Set([result, backup])).toEqual(new Set(["0", "1"]));
});

test("shortens the name of a backup between two characters", async () => {
  const name = "é".repeat(127);
  const { texts, run } = await createRoundTrip();
  for (const text of ["1", "2", "3"]) await run({ files: [], get: "out" }, { [name]: text });
  const short = `out/${name.slice(0, 125)}`;
  expect(texts()).toEqual({ [`${short}.~1~`]: "1", [`${short}.~2~`]: "2", [`out/${name}`]: "3" });
});

describe("times", () => {
  test.each(["main.c", "new.c"])("results are older than an edit of %s", async (path) => {
    const { at, write, start } = await createRoundTrip({ "main.c": "1", "util.c": "1" });
    utimesSync(at("util.c"), 5, 5);
    const { task, finish } = await start({});
    write({ [path]: "2" });
    task.write({ prog: "1" });
    expect((await finish()).edited).toEqual([path]);
    expect(statSync(at("prog")).mtimeMs).toBeLessThan(statSync(at(path)).mtimeMs);
    expect(statSync(at("prog")).mtimeMs).toBeGreaterThan(statSync(at("util.c")).mtimeMs);
  });

  test.each([".", "out"])("an equal result in %s gets its new time", async (get) => {
    const { at, start, run } = await createRoundTrip({ "main.c": "1", prog: "1" });
    await run({ get });
    for (const path of ["main.c", "prog"]) utimesSync(at(path), 5, 5);
    const { ctimeMs } = statSync(at("main.c"));
    const { task, finish } = await start({ get });
    task.write({ "lib/a": "" });
    for (const path of ["prog", "lib"]) utimesSync(task.at(path), 9, 9);
    await finish();
    const times = ["main.c", "prog", "lib"].map((path) => statSync(at(`${get}/${path}`)).mtimeMs);
    expect(times).toEqual([5_000, 9_000, 9_000]);
    expect(statSync(at("main.c")).ctimeMs).toBe(ctimeMs);
  });

  test("no result is from the future", async () => {
    const { at, start } = await createRoundTrip();
    const { task, finish } = await start({ get: "out" });
    task.write({ prog: "" });
    utimesSync(task.at("prog"), 4e9, 4e9);
    await finish();
    expect(statSync(at("out/prog")).mtimeMs).toBeLessThan(Date.now());
  });
});

describe("the record", () => {
  test("names earlier results, but no inputs and none of the user's files", async () => {
    const { write, run } = await createRoundTrip({ input: "" });
    await run({ get: "out" }, { old: "", edited: "", "dir/a": "", "dir/b": "", again: "" });
    write({ "out/edited": "2", "out/notes": "" });
    const { leftovers } = await run({ files: ["input"], get: "out", changed: true }, { again: "" });
    expect(leftovers).toEqual(["dir/", "old"]);
  });

  test.each(["results", "results/a/b", "new/out"])("--get %s sends the same", async (get) => {
    const files = { "results/mine": "", ".blanketignore": "/mine" };
    const { run } = await createRoundTrip(files);
    for (const text of ["1", "2", "3"]) {
      const { inputs, notices } = await run({ get }, { "dir/result": text });
      expect([inputs, notices]).toEqual([[".blanketignore", "results", "results/mine"], []]);
    }
  });

  test("sends other results with a warning", async () => {
    const { run } = await createRoundTrip();
    await run({ get: "out" }, { a: "" });
    const { inputs, notices } = await run({ get: "out2" });
    expect(inputs).toContain("out/a");
    expect(notices).toEqual([expect.stringContaining("project/out;")]);
  });

  test("does not take a directory of sources for earlier results", async () => {
    const { run } = await createRoundTrip({ "src/main.c": "" });
    await run({ files: ["src:."], get: "src" }, { prog: "" });
    expect((await run({ get: "out" })).notices).toEqual([]);
  });

  test("names the inputs that only the task deleted", async () => {
    const { at, start } = await createRoundTrip({ "src/a": "", both: "", kept: "" });
    const { task, finish } = await start({});
    for (const path of [task.at("src"), task.at("both"), at("both")])
      rmSync(path, { recursive: true });
    expect((await finish()).deleted).toEqual(["src/a"]);
  });

  test.each(["missing", "damaged", "unwritable"])("may be %s", async (fault) => {
    const { state, run } = await createRoundTrip({ data: "" });
    await run({ get: "out" }, { old: "" });
    const records = join(state, "blanket/downloads");
    const [record = ""] = readdirSync(records).map((name) => join(records, name));
    expect(statSync(record).mode & 0o777).toBe(0o600);
    if (fault === "damaged") writeFileSync(record, '{"version":1}\n[null]');
    else rmSync(state, { recursive: true });
    if (fault === "unwritable") writeFileSync(state, "");
    for (const text of ["1", "2"])
      expect((await run({ get: "out" }, { result: text })).inputs).toEqual(["data"]);
  });

  test("is removed once it is old and its directory is gone, as is the lock of a dead process", async () => {
    const { at, state, run } = await createRoundTrip();
    const records = join(state, "blanket/downloads");
    await run({ files: [], get: "out" });
    const [record = ""] = readdirSync(records).map((name) => join(records, name));
    writeFileSync(`${record}.lock`, String(2 ** 30));
    await run({ files: [], get: "out" });
    rmSync(at("out"), { recursive: true });
    await run({ files: [], get: "other" });
    expect([existsSync(record), readdirSync(records).length]).toEqual([true, 2]);
    utimesSync(record, 5, 5);
    for (let n = 0; n < 500; n += 1) writeFileSync(join(records, String(n)), "");
    await run({ files: [], get: "other" });
    expect(existsSync(record)).toBe(false);
  });

  test("is not taken over by the sources that its results are copies of", async () => {
    const { at, write, run } = await createRoundTrip({ a: "1" });
    utimesSync(at("a"), 5, 5);
    await run({ get: "out" });
    rmSync(at("out"), { recursive: true });
    write({ b: "" });
    expect((await run({}, { a: "2" })).backups).toEqual(["a.~1~"]);
  });
});
