/**
 * Goal: a tree arrives and returns as it was, and its times decide nothing but what `make` builds.
 * Method: the real CLI against one node, with seeded random trees, and with make, cc and git.
 * @module-tag smoke
 */
import { execSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  ftruncateSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  symlinkSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";

import { array, constantFrom, integer, record, sample } from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { createProject } from "../../support/project.ts";
import { treeOf } from "../../support/tarballs.ts";

const times = "stat -c %Y src/a one";
const types = {
  dated: `command = "${times}"\nallow_uploads = ["src", "one"]\n[concurrency]\nlimit = 1`,
  relay: `[steps.make]
command = "true"
outputs = ["tree"]
[steps.use]
needs = ["make"]
command = "true"`,
  failing: `[steps.first]
command = "cat src/a one"
[steps.second]
needs = ["first"]
command = "test $(stat -c %Y src/a) = 2000"`,
};

let node: TestNode;

beforeAll(async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), "blanket-node-"));
  mkdirSync(join(dataDirectory, "task-types"));
  for (const [name, text] of Object.entries(types))
    writeFileSync(join(dataDirectory, `task-types/${name}.toml`), text);
  node = await startTestNode({ dataDirectory });
});
afterAll(() => node?.dispose());

const sparseBytes = 4 * 1024 * 1024;
const entry = record({
  kind: constantFrom("file", "file", "program", "sparse", "directory", "directory", "link"),
  name: constantFrom("a", "b c", "\xc3\xa9", "caf\xe9", "new\nline", "-", "n".repeat(120)),
  parent: integer({ min: 0, max: 99 }),
  sizeBytes: constantFrom(0, 1, 511, 512, 10_000, 300_000),
  spelling: constantFrom("", "./", ".//"),
  time: integer({ min: 0, max: 1.7e12 }),
});

const bytesAt = (root, path) =>
  Buffer.concat([Buffer.from(root), Buffer.from(`/${path}`, "latin1")]);

function writeTree(root, entries) {
  const directories = ["."];
  const made = new Map();
  mkdirSync(root, { recursive: true });
  for (const [number, { kind, name, parent, sizeBytes, spelling, time }] of entries.entries()) {
    const directory = directories[parent % directories.length];
    const path = posix.join(directory, `${name}${number}`);
    const place = bytesAt(root, path);
    if (kind === "directory") {
      mkdirSync(place);
      directories.push(path);
    } else if (kind === "link") {
      const target = [...made.keys()][parent % made.size] ?? path;
      const up = posix.relative(directory, ".") || ".";
      if (target === path) continue;
      symlinkSync(Buffer.from(`${spelling}${up}/${target}`, "latin1"), place);
    } else {
      const file = openSync(place, "w", kind === "program" ? 0o755 : 0o644);
      writeSync(
        file,
        Buffer.alloc(sizeBytes, path),
        0,
        sizeBytes,
        kind === "sparse" ? time % 2e6 : 0,
      );
      if (kind === "sparse") ftruncateSync(file, sparseBytes);
      closeSync(file);
    }
    made.set(path, time);
  }
  for (const [path, time] of made) lutimesSync(bytesAt(root, path), time / 1e3, time / 1e3);
}

/** Content, link text, executable bit, time and whether the holes are there. */
function stateOf(root) {
  return Object.entries(treeOf(root)).map(([path, content]) => {
    const { mtimeMs, blocks, size } = lstatSync(bytesAt(root, path));
    const hasHoles = size === sparseBytes && blocks * 512 < sparseBytes / 4;
    return { path, content, time: Math.floor(mtimeMs), hasHoles };
  });
}

describe("random trees", async () => {
  const seed = Number(process.env["BLANKET_SEED"] ?? 7);
  const trees = await sample(array(entry, { minLength: 5, maxLength: 25, size: "max" }), {
    seed,
    numRuns: 12,
  });

  it.for([
    ["a task", "run --get out", "true", "out/tree"],
    ["a later download", "run --wait", "true", "out/tree"],
    ["two steps", "submit relay --get out", undefined, "out/use/inputs/make/tree"],
    ["a pack", "run --array 1-2 --pack 2 --get out", "cp -a tree copy", "out/2/copy"],
  ])("are the same after %s", async ([, words, command, copy]) => {
    const { at, blanket } = await createProject(node.url);
    for (const [number, entries] of trees.entries()) writeTree(at(`tree/${number}`), entries);
    const { out } = await blanket(`${words} -q -f tree`, command);
    if (!words.includes("--get")) await blanket(`get ${out.trim()} out`);
    const expected = stateOf(at("tree"));
    expect(expected.some(({ hasHoles }) => hasHoles)).toBe(true);
    expect(stateOf(at(copy))).toEqual(expected);
  });
});

describe("touched files", () => {
  async function project() {
    const made = await createProject(node.url, { "src/a": "a", one: "1" });
    const touch = (seconds) => {
      for (const path of ["src/a", "one"]) lutimesSync(made.at(path), seconds, seconds);
    };
    touch(1_000);
    return { ...made, touch };
  }
  const files = "-f src -f one";

  it("have their new times in a pool's task of a restricted token, with the same content", async () => {
    const { env, blanket, touch } = await project();
    const created = await node.request("POST", "/token/", { scope: "submit", types: ["dated"] });
    env["BLANKET_TOKEN"] = (await created.json()).token;
    const hashes = [];
    for (const seconds of [1_000, 2_000]) {
      touch(seconds);
      const task = JSON.parse((await blanket(`submit dated ${files} --wait --json`)).out);
      expect((await blanket(`logs ${task.id}`)).out).toBe(`${seconds}\n${seconds}\n`);
      hashes.push(task.files.map(({ sha256 }) => sha256));
    }
    expect(hashes[0]).toHaveLength(2);
    expect(hashes[1]).toEqual(hashes[0]);
  });

  it("repeat a key, and a schedule, whose runs have the stored times", async () => {
    const { blanket, touch } = await project();
    const { out: id } = await blanket(`run -q --key touched ${files}`, times);
    await blanket(`schedule add dated @yearly ${files}`, times);
    touch(2_000);
    expect((await blanket(`run -q --key touched ${files}`, times)).out).toBe(id);
    await blanket(`schedule add dated @yearly ${files}`, times);
    await blanket("schedule edit dated --priority 1");
    expect((await blanket("schedule run dated --follow")).out).toBe("2000\n2000\n");
  });

  it("replace the times of a waiting task in an edit", async () => {
    const { blanket, touch, write } = await project();
    const id = (await blanket(`run -q --in 1h ${files}`, `${times} src/b`)).out.trim();
    write({ b: "b" });
    await blanket(`edit ${id} -f b:src/b`);
    touch(2_000);
    await blanket(`edit ${id} -f src --at now`);
    expect((await blanket(`logs -f ${id}`)).out).toMatch(/^2000\n1000\n\d{10}\n$/);
  });

  it.for([
    ["step", "submit failing", undefined],
    ["member", "run --array 1-2", "test {} = 1 || test $(stat -c %Y src/a) = 2000"],
  ])("do not make a retry repeat a %s that succeeded", async ([, words, command]) => {
    const { blanket, start, touch } = await project();
    const failed = await start(`${words} -q --wait ${files}`, command).ended;
    expect(failed.code, failed.err).toBe(1);
    const id = failed.out.trim();
    touch(2_000);
    await blanket(`retry ${id} --wait ${files}`);
    const tasks = await (await node.request("GET", `/task/?parent=${id}`)).json();
    expect(tasks.map(({ state }) => state).toSorted()).toEqual(["ERROR", "SUCCESS", "SUCCESS"]);
  });
});

describe("a C project in a Git repository", () => {
  needs("make", "cc", "git");

  const source = (text) => `#include <stdio.h>\nint main() { puts("${text}"); }\n`;

  it("builds the current code in ten runs, with edits and commits during them", async () => {
    const { at, read, start, write } = await createProject(node.url, {
      "main.c": source("v0"),
      Makefile: "prog: main.o\n\tcc -o $@ $<\n",
      ".gitignore": "prog\n*.o\nblanket.*\n",
      "old.txt": "old",
    });
    const identity = "git config user.name Ada && git config user.email ada@example.org";
    const shell = (script) => execSync(script, { cwd: at("."), encoding: "utf8", stdio: "pipe" });
    shell(`git init -q && ${identity} && git add . && git commit -qm start`);
    let current = "v1";
    write({ "main.c": source(current) });

    for (let run = 1; run <= 10; run += 1) {
      const gate = at(`../gate${run}`);
      const wait = `touch ${gate}.started; until [ -e ${gate} ]; do sleep 0.02; done`;
      const { ended } = start(
        "run -f . -f .git --get . --follow",
        `${wait}; git status >/dev/null; make -s; ./prog`,
      );
      await eventually("the task runs", () => existsSync(`${gate}.started`));
      const built = current;
      if (run % 4 !== 0) write({ "main.c": source((current = `v${run + 1}`)) });
      if (run === 3) shell("git rm -q old.txt");
      if (run % 3 === 0) shell(`git commit -qam run${run}`);
      const status = shell("git status --short; git log --all --oneline");
      writeFileSync(gate, "");

      const { code, out, err } = await ended;
      expect({ run, code, out }, err).toEqual({ run, code: 0, out: `${built}\n` });
      expect(read("main.c")).toBe(source(current));
      expect(shell("git status --short; git log --all --oneline")).toBe(status);
      expect(shell("git fsck --strict --no-dangling 2>&1")).toBe("");
    }
    expect(shell("git gc -q && make -s && ./prog")).toBe(`${current}\n`);
  });
});
