import { execFileSync, spawn } from "node:child_process";
/**
 * Goal: caches and shortcuts never give a task or a user stale, shared or exposed files.
 * Method: the real CLI against one node, with situations from bug reports of similar tools.
 * @module-tag smoke
 */
import { once } from "node:events";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statfsSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import { startCuttingProxy } from "../../support/cutting-proxy.ts";
import { changeInPlace, mib, randomContent, sha256Of } from "../../support/large-files.ts";
import { needs, skipUnless } from "../../support/needs.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { createProject } from "../../support/project.ts";
import { treeOf } from "../../support/tarballs.ts";

const sum = "sha256sum < big > sum";
const types = {
  summing: `command = "${sum}"\nallow_uploads = ["big"]`,
  steps: `[steps.one]\ncommand = "${sum}"\n[steps.two]\nneeds = ["one"]\ncommand = "${sum}"`,
  pooled: `command = "${sum}"\n[concurrency]\nlimit = 1`,
  globbing: '[steps.each]\neach = { files = "keys/*" }\ncommand = "true"',
  keys: `[steps.make]
command = "umask 077; mkdir keys; echo k > keys/key"
outputs = ["keys"]
[steps.use]
needs = ["make"]
command = "stat -c %a secret inputs/make/keys inputs/make/keys/key > modes"`,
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

const filesIn = (directory: string) =>
  Object.keys(treeOf(directory)).filter((path) => !/(^|\/)blanket\./.test(path));
const ext4 = 0xef53;
/** Enough for the hash cache to sync a new file. */
const cachedContent = () => randomContent(2 * mib).bytes;

describe("--get .", () => {
  it("says how to get the results after Ctrl-C", async () => {
    const { start, blanket } = await createProject(node.url);
    const { child, ended } = start("run --follow --get .", "echo there; exec sleep 600");
    await once(child.stdout, "data");
    child.kill("SIGINT");
    const [, id] = /nothing was saved to \.;.* get (\w+)/.exec((await ended).err) ?? [];
    await blanket(`cancel ${id}`);
  });

  it("saves results beside a link whose folder was sent, and says so", async () => {
    const { at, start } = await createProject(node.url, { "../data/a": "" });
    symlinkSync("../data", at("data"));
    const { code, err } = await start("run -f . -f data --get .", "touch data/new").ended;
    expect(code).toBe(1);
    const [, saved] = /through the link data, .* in (\S+)/.exec(err) ?? [];
    expect([readdirSync(at("data")), readdirSync(at(saved))]).toEqual([["a"], ["new"]]);
  });
});

describe("the hash cache", () => {
  it("sends a rewrite that keeps the size and the modification time", async () => {
    const files = { single: cachedContent(), "tree/a": cachedContent() };
    const { at, env, blanket } = await createProject(node.url, files);
    const run = () => blanket("run -f single -f tree --follow", "sha256sum single tree/a");
    skipUnless(statfsSync(at(".")).type === ext4, "needs ext4, where new files are cached");
    await run();
    expect(readdirSync(`${env["XDG_CACHE_HOME"]}/blanket/files`)).not.toEqual([]);
    const paths = Object.keys(files);
    for (const path of paths) await changeInPlace(at(path));
    expect((await run()).out).toBe(paths.map((one) => `${sha256Of(at(one))}  ${one}\n`).join(""));
  });

  it("sends what was written to a dirty page of a memory map", async () => {
    needs("python3");
    const { at, blanket } = await createProject(node.url, { mapped: cachedContent() });
    const program = `import mmap, sys
file = open(sys.argv[1], "r+b")
view = mmap.mmap(file.fileno(), 0)
for line in sys.stdin:
    view[0] = ord(line[0])
    print(flush=True)`;
    const writer = spawn("python3", ["-c", program, at("mapped")]);
    onTestFinished(() => void writer.kill());
    for (const digit of ["1", "2"]) {
      writer.stdin.write(`${digit}\n`);
      await once(writer.stdout, "data");
      expect((await blanket("run -f mapped --follow", "head -c1 mapped")).out).toBe(digit);
    }
  });

  it("tells apart two projects with equal names, sizes and times", async () => {
    const create = () => createProject(node.url, { data: cachedContent() });
    const projects = [await create(), await create()] as const;
    projects[1].env["XDG_CACHE_HOME"] = projects[0].env["XDG_CACHE_HOME"];
    for (const { at } of projects) utimesSync(at("data"), 1, 1);
    for (const { at, blanket } of projects) {
      const { out } = await blanket("run -f . --follow", "sha256sum < data");
      expect(out).toContain(sha256Of(at("data")));
    }
  });
});

it.each([
  ["continues a broken upload", false],
  ["starts again if the file was edited after a broken upload", true],
])("the repeated command %s", async (_, isEdited) => {
  const proxy = await startCuttingProxy(node);
  const { at, start, blanket } = await createProject(proxy.url, { big: randomContent().bytes });
  const run = ["run -f big --follow", "sha256sum < big"] as const;
  const { child, ended } = start(...run);
  await proxy.cutAfter("up", 5 * mib);
  child.kill("SIGKILL");
  await ended;
  proxy.take();
  if (isEdited) await changeInPlace(at("big"));
  expect((await blanket(...run)).out).toContain(sha256Of(at("big")));
  expect(proxy.take().up > 9 * mib).toBe(isEdited);
});

describe("files that are left out", () => {
  it("--gitignore sends no ignored file, also if git distrusts the repository", async () => {
    needs("git");
    const files = { ".gitignore": "*.env", "app/main": "", "app/secret.env": "" };
    const { at, env, start, blanket } = await createProject(node.url, files);
    Object.assign(env, { GIT_CONFIG_GLOBAL: "/dev/null", GIT_CONFIG_NOSYSTEM: "1" });
    execFileSync("git", ["init", "-q", at(".")], { env: { PATH: env["PATH"] } });
    const run = ["run -f app --gitignore --follow", "ls -A app"] as const;
    expect((await blanket(...run)).out).toBe("main\n");
    env["GIT_TEST_ASSUME_DIFFERENT_OWNER"] = "1";
    const err = expect.stringContaining("safe.directory");
    expect(await start(...run).ended).toEqual({ code: 2, out: "", err });
  });

  it("skips a virtual environment of any name, but never the project itself", async () => {
    const files = { "main.py": "", "py 3.12/pyvenv.cfg": "", "py 3.12/bin/activate": "" };
    const { at, write, start, blanket } = await createProject(node.url, files);
    symlinkSync("/usr/bin/python3", at("py 3.12/bin/python"));
    const { out, err } = await blanket("run -f . --follow", "ls -d *py*");
    expect([out, err]).toEqual(["main.py\n", expect.stringContaining("not sending py 3.12")]);

    write({ "pyvenv.cfg": "", "bin/activate": "" });
    symlinkSync("/usr/bin/python3", at("bin/python"));
    const refusal = expect.stringMatching(/bin\/python .*\.blanketignore/);
    expect(await start("run -f .", "true").ended).toEqual({ code: 2, out: "", err: refusal });
  });
});

it("keeps identical files independent, in the task and in --get", async () => {
  const files = { a: "same\n", b: "same\n", "tree/c": "same\n", "tree/d": "same\n" };
  const { read, blanket } = await createProject(node.url, files);
  for (const out of ["first", "second"]) {
    await blanket(`run -f a -f b -f tree --get ${out}`, "echo more | tee -a a tree/c");
    const contents = Object.keys(files).map((path) => read(`${out}/${path}`));
    expect(contents).toEqual(["same\nmore\n", "same\n", "same\nmore\n", "same\n"]);
  }
  expect(Object.keys(files).map(read)).toEqual(Object.values(files));
});

it("keeps mode 600 in the task, between steps and in --get", async () => {
  const { write, read, modeOf, blanket } = await createProject(node.url);
  write({ secret: "s", "tree/secret": "s" }, 0o600);
  write({ "out/secret": "s" });
  const command = "stat -c %a secret tree/secret; umask 077; echo > made";
  const { out } = await blanket("run -f secret -f tree --follow --get out", command);
  expect(out).toBe("600\n600\n");
  await blanket("submit keys -f secret --get run");
  expect(read("run/use/modes")).toBe("600\n700\n600\n");
  for (const path of ["out/secret", "out/tree/secret", "out/made", "run/make/keys/key"])
    expect(modeOf(path), path).toBe("600");
});

it("keeps an uploaded directory private, also if its files are not", async () => {
  const { at, modeOf, blanket } = await createProject(node.url, { "keys/key": "k" });
  chmodSync(at("keys"), 0o700);
  const { out } = await blanket("run -f keys --follow --get out", "stat -c %a keys");
  expect([out, modeOf("out/keys")]).toEqual(["700\n", "700"]);
  await blanket("submit globbing -f keys --get run");
  expect(filesIn(at("run/each"))).toEqual(["1", "1/keys", "1/keys/key"]);
});

it("downloads an input that the task changed without changing its size or time", async () => {
  const { at, read, blanket } = await createProject(node.url, { "in/a": "old", "in/b": "old" });
  const command = "sleep 0.05; touch -r in/a t; printf new > in/a; touch -r t in/a; rm t";
  await blanket("run -f in --get changed --changed", command);
  expect(filesIn(at("changed"))).toEqual(["in", "in/a"]);
  await blanket("run -f in --get all", command);
  expect(["changed/in/a", "all/in/a", "all/in/b"].map(read)).toEqual(["new", "new", "old"]);
});

it("a repeated run moves no unchanged data, and leaves the same files", async () => {
  const proxy = await startCuttingProxy(node);
  const files = { big: randomContent().bytes, "src/größe": "1" };
  const { at, blanket } = await createProject(proxy.url, files);
  await blanket("run -f . --get out", sum);
  const first = treeOf(at("."));
  expect(filesIn(at("out"))).toEqual(["big", "src", expect.any(String), "sum"]);
  expect(first["out/big"]).toBe(first["big"]);
  expect(proxy.take().down).toBeLessThan(mib);
  const { err } = await blanket("run -f . --get out", sum);
  expect(err).not.toContain("also contains");
  expect(treeOf(at("."))).toEqual(first);
  expect(Math.max(...Object.values(proxy.take()))).toBeLessThan(mib);
});

it("suggests a data set for a large upload, but not to a script or for an item's file", async () => {
  const { at, blanket } = await createProject(node.url, { "data/big": "", items: "data/big\n" });
  truncateSync(at("data/big"), 100_000_000);
  const stderrOf = async (flags: string) => (await blanket(`run --wait ${flags}`, "ls {}")).err;
  expect(await stderrOf("--each items -f .")).toContain("`blanket data put NAME data`");
  for (const flags of ["-f . -q", "-f . --json", "--upload-items"])
    expect(await stderrOf(`--each items ${flags}`)).not.toContain("data put");
});

it("a repeated array does not upload its earlier results", async () => {
  const { at, blanket } = await createProject(node.url, { data: "1" });
  const run = () => blanket("run -f . --matrix SIZE=s,m --get out", "true");
  await run();
  const first = treeOf(at("."));
  await run();
  expect(treeOf(at("."))).toEqual(first);
});

it("--get . keeps edits that were made during the run, and names a conflict with -q", async () => {
  const files = { both: "1\n", edited: "1\n", rewritten: "1\n", removed: "1\n" };
  const { at, write, read, start } = await createProject(node.url, files);
  const gate = at("../gate");
  const command = `until test -e ${gate}; do sleep 0.02; done; echo 1 > rewritten; echo 3 > both`;
  const { child, ended } = start("run -q -f . --get .", command);
  await once(child.stdout as Readable, "data");
  write({ both: "2\n", edited: "2\n", rewritten: "2\n" });
  rmSync(at("removed"));
  writeFileSync(gate, "");
  const { code, out, err } = await ended;
  const conflict = `both.~task-${out.slice(0, 8)}~`;
  expect([code, err]).toEqual([1, expect.stringContaining(conflict)]);
  expect(filesIn(at(".")).map((path) => [path, read(path)])).toEqual([
    ["both", "2\n"],
    [conflict, "3\n"],
    ["edited", "2\n"],
    ["rewritten", "2\n"],
  ]);
});

it.each(["", " --pack 3"])(
  "moves aside the members that only an earlier array%s had",
  async (pack) => {
    const { at, blanket } = await createProject(node.url, { data: "1" });
    const run = (range: string) =>
      blanket(`run -q -f data --array ${range} --changed --get out${pack}`, "echo > {}.txt");
    await run("1-3");
    expect((await run("1-2")).err).toContain("left in out/3 to out/.earlier.~1~\n");
    expect(readdirSync(at("out")).filter((name) => /^\d/.test(name))).toEqual(["1", "2"]);
    expect(readdirSync(at("out/.earlier.~1~/3"))).toContain("3.txt");
  },
);

describe("a large upload", () => {
  async function largeProject() {
    const proxy = await startCuttingProxy(node);
    const { bytes, sha256 } = randomContent();
    const project = await createProject(proxy.url, { big: bytes });
    const { at, read } = project;
    function expectResults(directory: string, names: readonly string[]): void {
      expect(filesIn(at(directory))).toEqual(names);
      expect(read(`${directory}/sum`)).toContain(sha256);
      if (names.includes("big")) expect(sha256Of(at(`${directory}/big`))).toBe(sha256);
    }
    /** The file went up once, and never came down. */
    function expectOneTransfer(): void {
      const { up, down } = proxy.take();
      expect([Math.floor(up / mib), Math.floor(down / mib)]).toEqual([9, 0]);
    }
    return { ...project, expectResults, expectOneTransfer };
  }

  it.each([
    { where: "an array", words: "submit summing --array 1-2", folders: ["1", "2"] },
    { where: "a workflow", words: "submit steps", folders: ["one", "two"] },
    { where: "a pool", words: "submit pooled", folders: ["."] },
    { where: "a restricted token's task", words: "submit summing", folders: ["."] },
  ])("moves once in $where", async ({ where, words, folders }) => {
    const { env, blanket, expectResults, expectOneTransfer } = await largeProject();
    if (where.includes("token")) {
      const created = await node.request("POST", "/token/", {
        scope: "submit",
        types: ["summing"],
      });
      env["BLANKET_TOKEN"] = (await created.json()).token;
    }
    await blanket(`${words} -f big --get all`);
    await blanket(`${words} -f big --get changed --changed`);
    for (const folder of folders) {
      expectResults(`all/${folder}`, ["big", "sum"]);
      expectResults(`changed/${folder}`, ["sum"]);
    }
    expectOneTransfer();
  });

  it("moves once for a schedule", async () => {
    const { blanket, expectResults, expectOneTransfer } = await largeProject();
    await blanket("schedule add sums @yearly -f big", sum);
    await blanket("schedule run sums --get changed --changed");
    expectResults("changed", ["sum"]);
    expectOneTransfer();
  });

  it("is whole again in a retry, after the task has damaged its copy", async () => {
    const { start, blanket, expectResults, expectOneTransfer } = await largeProject();
    const command = `${sum}; test -n "$FIXED" || { echo > big; exit 1; }`;
    const failed = await start("run -q -f big --wait", command).ended;
    expect(failed.code).toBe(1);
    const { out } = await blanket(`retry ${failed.out.trim()} -e FIXED=1 -q --wait`);
    await blanket(`get ${out.trim()} changed --changed`);
    expectResults("changed", ["sum"]);
    expectOneTransfer();
  });
});

it("--changed takes the files of a checkpoint, also after a retry", async () => {
  const { at, start, blanket } = await createProject(node.url, { input: "" });
  const train = "test -f best && exit; touch best; blanket checkpoint --file best; false";
  await start("run --name resumed -f . --wait", train).ended;
  await blanket("retry resumed --wait");
  await blanket("get resumed out --changed");
  expect(filesIn(at("out"))).toEqual(["best"]);
});

it("--exclude applies in the directory of each item of a pack", async () => {
  const { at, blanket } = await createProject(node.url);
  const words = "run --array 1-2 --pack 2 --get out --exclude /a --exclude 1";
  const { err } = await blanket(words, "touch a b");
  expect(filesIn(at("out/1"))).toEqual(["b"]);
  expect(err).toContain("left out 1/a");
});
