import { execFileSync } from "node:child_process";
import { mkdirSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { tarOf } from "../../../../src/archive/pack.ts";
import { missingFilesHint } from "../../../../src/cli/present/missing-files.ts";
import { readPart } from "../../../../src/client/uploads/read-part.ts";
import { scanTree } from "../../../../src/client/uploads/scan-tree.ts";
import { contentsOf, readSources } from "../../../../src/client/uploads/sources.ts";
import { splitTree } from "../../../../src/client/uploads/split-tree.ts";
import { readUpload } from "../../../../src/client/uploads/upload-word.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const mib = 1024 * 1024;

async function tree(files) {
  const root = await tempDirectory();
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
  return root;
}

const pathsIn = (root, isAtTop = false) => scanTree(root, { isAtTop }).entries.map((e) => e.path);

describe("scanning", () => {
  it("follows .gitignore rules, with inner files overriding outer ones", async () => {
    const root = await tree({
      ".blanketignore": "\uFEFF*.log\r\n!keep.log\r\n/top\r\nbuild/\r\n.blanketignore\r\n",
      "a.log": "",
      "A.LOG": "",
      "keep.log": "",
      top: "",
      "build/x": "",
      "sub/.blanketignore": Buffer.from("\uFEFF!build/\nown\n", "utf16le"),
      "sub/top": "",
      "sub/own": "",
      "sub/build/y": "",
      "sub/build/y.log": "",
    });
    expect(pathsIn(root)).toEqual([
      "A.LOG",
      "keep.log",
      "sub",
      "sub/build",
      "sub/build/y",
      "sub/top",
    ]);
  });

  it("reads lines that end in CR alone", async () => {
    const root = await tree({ ".blanketignore": ".*\r*.log\r", ".env": "", "a.log": "", b: "" });
    expect(pathsIn(root)).toEqual(["b"]);
  });

  it("refuses patterns in UTF-16 without a byte order mark", async () => {
    const root = await tree({ ".blanketignore": Buffer.from(".env\n", "utf16le"), ".env": "" });
    expect(() => pathsIn(root)).toThrow(expect.objectContaining({ code: "UPLOAD_INVALID" }));
  });

  it("names everything that cannot be sent, unless it is ignored", async () => {
    const root = await tree({ ok: "" });
    symlinkSync("../outside", join(root, "link"));
    execFileSync("mkfifo", [join(root, "pipe")]);
    expect(() => pathsIn(root)).toThrow(/link \(a link to \.\.\/outside.*pipe \(a named pipe/);
    writeFileSync(join(root, ".blanketignore"), "link\npipe\n");
    expect(pathsIn(root)).toEqual([".blanketignore", "ok"]);
  });

  it("says how to send a link to a folder elsewhere, and lets that upload replace it", async () => {
    const [path, elsewhere] = [await tree({ ".blanketignore": "data/" }), await tree({ x: "" })];
    symlinkSync(elsewhere, join(path, "data"));
    symlinkSync("./data/x", join(path, "train"));
    const top = { path, destination: "." };
    await expect(readSources([top])).rejects.toThrow(/-f \S+\/data:data\..* pattern \/data,/);
    for (const source of [join(path, "data"), elsewhere]) {
      const { trees } = await readSources([top, { path: source, destination: "data" }]);
      expect(trees).toMatchObject([
        { entries: [{ path: ".blanketignore" }, { path: "train", target: "./data/x" }] },
        { entries: expect.arrayContaining([expect.objectContaining({ path: "x" })]) },
      ]);
    }
  });

  it("refuses a link that stays inside only through one that is not sent", async () => {
    const root = await tree({ "a/b/x": "" });
    symlinkSync("a/b", join(root, "current"));
    symlinkSync("current/../../conf", join(root, "active"));
    expect(pathsIn(root)).toContain("active");
    writeFileSync(join(root, ".blanketignore"), "current");
    expect(() => pathsIn(root)).toThrow(/active \(a link to current/);
  });

  it("warns of the files that an ignore file above the directory would leave out", async () => {
    const current = await tree({
      ".blanketignore": ".key\n*.log\napp\n",
      "app/.blanketignore": "/src/cache/\n",
      "app/src/.blanketignore": "!keep.log\nown.log\n",
      ...Object.fromEntries(
        [".key", "cache/x", "keep.log", "main.c", "own.log"].map((name) => [`app/src/${name}`, ""]),
      ),
      "app/lib/main.c": "",
    });
    function warnings(path) {
      const messages = [];
      const onNotice = ({ message }) => messages.push(message.replaceAll(`${current}/`, ""));
      scanTree(join(current, path), { isAtTop: false, current, onNotice });
      return messages;
    }
    expect(warnings("app/src")).toEqual([
      expect.stringContaining("sending app/src/.key, app/src/cache/x, because"),
    ]);
    expect([warnings("app/lib"), warnings(".")]).toEqual([[], []]);
  });

  it("keeps a name that is not UTF-8", async () => {
    const root = await tree({});
    writeFileSync(Buffer.from(`${root}/caf\u00e9`, "latin1"), "content");
    const [entry] = scanTree(root, { isAtTop: false }).entries;
    expect(entry.path).toBe("caf\0e9");
    expect(String(await buffer(entry.read()))).toBe("content");
  });

  it("reports Blanket's own names only at the top of the task's directory", async () => {
    const root = await tree({ "blanket.stdout.log": "" });
    expect(scanTree(root, { isAtTop: true })).toEqual({
      entries: [],
      leftOut: [],
      skipped: [expect.stringContaining("blanket.stdout.log")],
    });
    expect(pathsIn(root)).toEqual(["blanket.stdout.log"]);
  });

  it.each([
    ["src/", "src"],
    [".", "."],
    ["./", "."],
    ["src/.", "."],
    ["src:.", "."],
    ["src:./lib", "lib"],
    ["a.csv:in/", "in/a.csv"],
  ])("-f %s goes to %s", (word, destination) => {
    expect(readUpload(word).destination).toBe(destination);
  });
});

it("puts a file with the destination . under its own name", async () => {
  const path = join(await tree({ "a.csv": "" }), "a.csv");
  const { files } = await readSources([{ path, destination: "." }]);
  expect(files).toMatchObject([{ destination: "a.csv" }]);
});

describe("packing", () => {
  const partOf = async (path) =>
    contentsOf(await readSources([{ path, destination: "." }]), mib)[0];

  it("gives equal trees equal bytes of the announced size", async () => {
    const files = { b: "", [`long/${"n".repeat(200)}`]: "x".repeat(300_000) };
    const [one, two] = [await tree(files), await tree(files)];
    utimesSync(join(two, "b"), 1, 1);
    const bytes = await buffer((await partOf(one)).read());
    expect(bytes.equals(await buffer((await partOf(two)).read()))).toBe(true);
    expect(bytes).toHaveLength((await partOf(one)).sizeBytes);
  });

  it.each(["", "abc", "abcde", "dcba"])("fails if a file changes to %j", async (content) => {
    const root = await tree({ file: "abcd" });
    utimesSync(join(root, "file"), 1, 1);
    const part = await partOf(root);
    writeFileSync(join(root, "file"), content);
    await expect(buffer(part.read())).rejects.toMatchObject({
      code: "UPLOAD_INVALID",
      details: { path: join(root, "file") },
    });
  });
});

describe("reading a part", () => {
  it("gives the bytes of the plain packer, wherever a file meets the end of a chunk", async () => {
    const edges = fc.constantFrom(0, 511, 512, 130_048, 131_072, 131_073, 262_144);
    const sizes = fc.array(fc.oneof(edges, fc.nat(150_000)), { maxLength: 8, size: "max" });
    const property = fc.property(sizes, async (all) => {
      const files = all.map((size, n) => [`${"d/".repeat(9 * n)}f`, Buffer.alloc(size, n + 1)]);
      const { entries } = scanTree(await tree(Object.fromEntries(files)), { isAtTop: false });
      expect((await buffer(readPart(entries))).equals(await buffer(tarOf(entries)))).toBe(true);
    });
    await fc.assert(property, { numRuns: 12, seed: 18 });
  });
});

describe("splitting", () => {
  const filesOf = (sizes) =>
    sizes.map((sizeBytes, n) => ({ kind: "file", path: `f${n}`, sizeBytes }));

  it("puts every entry in exactly one part within the limits", async () => {
    const sizes = fc.array(fc.nat(40 * mib), { maxLength: 150, size: "max" });
    const property = fc.property(sizes, (all) => {
      const entries = filesOf(all);
      const parts = splitTree(entries, { bytesMax: 1024 * mib, partsMax: 64 });
      expect(parts.length).toBeLessThanOrEqual(64);
      expect(Math.max(...parts.map((part) => part.sizeBytes))).toBeLessThanOrEqual(1024 * mib);
      const placed = parts.flatMap((part) => part.entries.map(({ path }) => path));
      expect(placed.toSorted()).toEqual(entries.map(({ path }) => path).toSorted());
    });
    await fc.assert(property, { numRuns: 20, seed: 18 });
  });

  it("changes one part when a file is added", () => {
    const names = (count) =>
      splitTree(filesOf(Array(count).fill(100_000)), { bytesMax: 1024 * mib, partsMax: 64 }).map(
        (part) => part.entries.map(({ path }) => path).join(),
      );
    const before = names(1_000);
    expect(before.length).toBeGreaterThan(10);
    expect(names(1_001).filter((part) => !before.includes(part))).toHaveLength(1);
  });
});

it.each([
  ["./analyse.sh", true],
  ["bash run.sh", true],
  ["cd /tmp && bin/run --fast", true],
  ["../run", true],
  ["/usr/bin/nothing", false],
  ["curl https://example.org/a", false],
  ["pyhton3", false],
])("exit 127 of %s gets a hint: %s", (command, isHinted) => {
  const task = { exitCode: 127, cwd: null, files: [], defaultEnv: { DEFAULT_COMMAND: command } };
  expect(missingFilesHint(task) !== undefined).toBe(isHinted);
  expect(missingFilesHint({ ...task, exitCode: 1 })).toBeUndefined();
  expect(missingFilesHint({ ...task, cwd: "/srv" })).toBeUndefined();
});
