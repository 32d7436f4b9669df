/**
 * Goal: `blanket data` and the client's functions carry files to a node and back unchanged,
 * continue after an interruption, and refuse whatever would lose or replace a file unasked.
 * Method: one real node, real directories, and a proxy that cuts connections.
 *
 * @module-tag smoke
 */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { type Client, createClient, type TransferProgress } from "../../src/client/index.ts";
import { createCli, launcher } from "../support/cli.ts";
import { startCuttingProxy } from "../support/cutting-proxy.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { startOnTerminal } from "../support/terminal.ts";

let node: TestNode;
let client: Client;
beforeAll(async () => {
  node = await startTestNode({ args: ["--name", "rabbit"] });
  client = createClient({ url: node.url });
});
afterAll(() => {
  client.close();
  return node.dispose();
});

const megabyte = 1024 * 1024;
const large = randomBytes(24 * megabyte);

async function directoryWith(files: Record<string, string | Buffer>): Promise<string> {
  const root = await tempDirectory();
  for (const [path, content] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), content);
  }
  return root;
}

const read = (...parts: string[]) => fs.readFileSync(join(...parts), "utf8");
const hasLarge = (root: string) => fs.readFileSync(join(root, "large")).equals(large);
const pathsOf = async (name: string) => [...(await client.dataFiles(name))].map(({ path }) => path);

async function throughProxy() {
  const proxy = await startCuttingProxy(node);
  const far = createClient({ url: proxy.url });
  onTestFinished(() => far.close());
  return { proxy, far };
}

/** Calls `act` once, when that phase has begun. */
function during(phase: TransferProgress["phase"], act: () => unknown) {
  let isDone = false;
  return (progress: TransferProgress): void => {
    if (isDone || progress.phase !== phase || (progress.total ?? 0) < megabyte) return;
    isDone = true;
    act();
  };
}

test("a directory comes back with its links followed, its odd names and its modes", async () => {
  const outside = await directoryWith({ "blobs/1": "weights" });
  const root = await directoryWith({
    ".gitignore": "*",
    ".env": "KEY=1",
    "a/.git/config": "password",
    ".blanket-data-0/part": "of an interrupted get",
    "a/run": "same",
    "a.b": "same",
    "a0/zero": "",
    "\u{1F408}": "cat",
    "\uFF5E": "wave",
  });
  fs.chmodSync(join(root, "a/run"), 0o555);
  fs.mkdirSync(join(root, "empty"));
  fs.symlinkSync(join(outside, "blobs/1"), join(root, "model"));
  fs.symlinkSync(join(outside, "blobs"), join(root, "linked"));
  fs.writeFileSync(Buffer.from(`${root}/caf\u00E9`, "latin1"), "latin");
  const { blanket, output } = createCli(node.url);

  const put = await blanket("data", "put", "odd", root);
  expect(put).toMatchObject({ code: 0, out: "odd@1\n" });
  expect(put.err).toMatch(
    /not sending \.env.* a\/\.git\/.*\nodd@1 was stored: 9 files.*kept by rabbit/,
  );
  expect(await client.putData("odd", root)).toMatchObject({ version: 1, created: false });
  expect((await output("data", "ls", "odd", "--files")).split("\n")).toEqual([
    ...String.raw`.gitignore a.b a/run a0/zero caf\xe9 empty/ linked/1 model`.split(" "),
    "\u{1F408}",
    "\uFF5E",
    "",
  ]);

  const saved = join(await tempDirectory(), "new");
  await output("data", "get", "odd", saved);
  execFileSync("diff", ["-r", "-x", ".env", "-x", ".git", "-x", ".blanket-data-0", root, saved]);
  const modeOf = (path: string) => fs.lstatSync(join(saved, path)).mode & 0o170700;
  expect(["a/run", "a.b", "model"].map(modeOf)).toEqual([0o100700, 0o100600, 0o100600]);
  fs.chmodSync(join(saved, "a/run"), 0o644);
  fs.chmodSync(join(saved, "a.b"), 0o755);
  expect(await client.getData("odd", saved)).toMatchObject({ savedFiles: 0, receivedBytes: 0 });
  expect(["a/run", "a.b"].map(modeOf)).toEqual([0o100700, 0o100600]);

  const common = await tempDirectory();
  const gets = await Promise.all([1, 2, 3].map(() => client.getData("odd", common)));
  expect(gets.filter(({ savedFiles }) => savedFiles > 0)).toHaveLength(1);
  execFileSync("diff", ["-r", saved, common]);
  expect(gets[0]).not.toHaveProperty("otherPath");
  fs.writeFileSync(join(common, "a/older"), "");
  expect((await blanket("data", "get", "odd", common)).err).toMatch(/lacks, such as .*a\/older/);
});

test("a new version sends only its changes, and one file is a data set too", async () => {
  const root = await directoryWith({ a: "one", b: "two" });
  await client.putData("grows", root);
  fs.writeFileSync(join(root, "a"), "uno");
  fs.renameSync(join(root, "b"), join(root, "c"));
  expect(await client.putData("grows", root)).toMatchObject({ version: 2, sentBytes: 3 });
  await client.putData("grows", join(root, "c"));
  expect([await pathsOf("grows@1"), await pathsOf("grows")]).toEqual([["a", "b"], ["c"]]);
});

test.each([
  ["a dangling link", (path: string) => fs.symlinkSync("nowhere", path)],
  ["a link to itself", (path: string) => fs.symlinkSync("bad", path)],
  ["a link to its directory", (path: string) => fs.symlinkSync(".", path)],
  ["a named pipe", (path: string) => execFileSync("mkfifo", [path])],
])("%s is refused by its name", async (_what, create) => {
  const root = await directoryWith({ good: "1" });
  create(join(root, "bad"));
  await expect(client.putData("refused", root)).rejects.toMatchObject({
    code: "UPLOAD_INVALID",
    details: { path: expect.stringMatching(/\/bad\/?$/) },
  });
});

test("a directory without files, and the repair of an unknown version, are refused", async () => {
  const root = await directoryWith({ "only/.env": "KEY=1" });
  await expect(client.putData("none", root)).rejects.toMatchObject({ details: { path: root } });
  await expect(client.putData("none@2", join(root, "only/.env"))).rejects.toMatchObject({
    code: "DATA_UNKNOWN",
  });
});

test.each([
  ["was sent", "a"],
  ["is being sent", "large"],
  ["is not sent yet", "z"],
])("a change of a file that %s leaves no version", async (_when, changing) => {
  const root = await directoryWith({ a: "1", large: large.subarray(0, 2 * megabyte), z: "2" });
  const path = join(root, changing);
  const change = during("sending", () => fs.appendFileSync(path, "more"));
  const onProgress = (progress: TransferProgress) => {
    if (progress.done > 1) change(progress);
  };
  await expect(client.putData(`changes-${changing}`, root, { onProgress })).rejects.toMatchObject({
    code: "UPLOAD_INVALID",
    details: { path },
  });
  await expect(client.dataSet(`changes-${changing}`)).rejects.toMatchObject({
    code: "DATA_UNKNOWN",
  });
});

test("put and get continue inside a file after a cut connection", async () => {
  const { proxy, far } = await throughProxy();
  const root = await directoryWith({ large, small: "1" });
  const cutUp = proxy.cutAfter("up", 16 * megabyte);
  await far.putData("cut", root);
  await cutUp;
  expect(proxy.take().up).toBeLessThan(36 * megabyte);

  const saved = await tempDirectory();
  const cutDown = proxy.cutAfter("down", 16 * megabyte);
  await far.getData("cut", saved);
  await cutDown;
  expect(proxy.take().down).toBeLessThan(36 * megabyte);
  expect([hasLarge(saved), fs.readdirSync(saved)]).toEqual([true, ["large", "small"]]);
});

test("the next get continues an interrupted one, and starts over if its part is damaged", async () => {
  await client.putData("parts", await directoryWith({ large }));
  async function interrupted() {
    const saved = await tempDirectory();
    const stop = new AbortController();
    const onProgress = during("downloading", () => stop.abort());
    await expect(
      client.getData("parts", saved, { signal: stop.signal, onProgress }),
    ).rejects.toMatchObject({ name: "AbortError" });
    const [staging = "", ...others] = fs.readdirSync(saved);
    expect([staging, others]).toEqual([expect.stringMatching(/^\.blanket-data-/), []]);
    return { saved, part: join(saved, staging, fs.readdirSync(join(saved, staging))[0] ?? "") };
  }
  const intact = await interrupted();
  const missingBytes = large.length - fs.statSync(intact.part).size;
  expect((await client.getData("parts", intact.saved)).receivedBytes).toBe(missingBytes);

  const damaged = await interrupted();
  fs.writeFileSync(damaged.part, "not the start");
  await client.getData("parts", damaged.saved);
  expect([hasLarge(intact.saved), hasLarge(damaged.saved)]).toEqual([true, true]);
});

test("get replaces nothing without force, and never writes through a link", async () => {
  await client.putData("safe", await directoryWith({ a: "1", b: "2", "d/c": "3", e: "4" }));
  const outside = await directoryWith({ c: "mine", e: "mine" });
  const saved = await directoryWith({ b: "9", other: "stays" });
  fs.symlinkSync(outside, join(saved, "d"));
  fs.symlinkSync(join(outside, "e"), join(saved, "e"));
  await expect(client.getData("safe", saved)).rejects.toMatchObject({
    code: "DOWNLOAD_FAILED",
    message: expect.stringMatching(/\bb, d\b.*\be\b/),
  });
  expect(fs.readdirSync(saved)).toEqual(["b", "d", "e", "other"]);

  await client.getData("safe", saved, { force: true });
  const contents = ["a", "b", "d/c", "e", "other"].map((path) => read(saved, path));
  expect(contents).toEqual(["1", "2", "3", "4", "stays"]);
  expect([read(outside, "c"), read(outside, "e")]).toEqual(["mine", "mine"]);
});

test("on a terminal, put shows its progress, and continues after Ctrl-C", async () => {
  const root = await directoryWith({ large, "\u001B[31mred\nline": "1" });
  const proxy = await startCuttingProxy(node);
  const start = (url: string, ...args: string[]) =>
    startOnTerminal([launcher, "data", ...args], { BLANKET_URL: url });
  const first = start(proxy.url, "put", "slow", root);
  await proxy.holdAfter("up", 16 * megabyte);
  first.type("\u0003");
  expect(await first.ended).toBe(130);
  expect(first.out()).toMatch(/\r.\[K(?:\[[#-]+\]|listing).*run the same command again/s);
  proxy.cutAll();

  const stored = await client.putData("slow", root);
  expect(stored).toMatchObject({ version: 1, created: true });
  expect(stored.sentBytes).toBeLessThan(large.length);

  const listing = start(node.url, "ls", "slow", "--files");
  await listing.ended;
  expect(listing.out()).toMatch(/^[ -~]*red[ -~]*line\r\nlarge\r\n$/);

  const removal = start(node.url, "rm", "slow");
  await eventually("it asks", () => removal.out().includes("slow (1 version)? [y/N]"));
  removal.type("y\r");
  expect(await removal.ended).toBe(0);
  await expect(client.dataSet("slow")).rejects.toMatchObject({ code: "DATA_UNKNOWN" });
});

test("without a terminal, rm removes a version, but a whole data set only with -y", async () => {
  const root = await directoryWith({ a: "1", b: "2" });
  await client.putData("old", join(root, "a"));
  await client.putData("old", join(root, "b"));
  const { blanket, output } = createCli(node.url);
  expect(await blanket("data", "rm", "old@1", "old")).toMatchObject({ code: 2, out: "" });
  expect(await output("data", "rm", "old@1")).toBe("old@1 was removed\n");
  expect(await output("data", "ls", "old")).toMatch(/^VERSION .*\nold@2 .* rabbit\n$/);
  expect(await output("completion", "--line", "blanket run --data ol")).toMatch(/^old\t/);
});

test("a task puts its own files, and --from takes its results", async () => {
  const DEFAULT_COMMAND = `mkdir m:1 && echo w > m:1/w && ${launcher} data put inside m:1`;
  const task = { type: "bash_task", name: "ft", environment: { DEFAULT_COMMAND } };
  await node.reaches((await node.submit(task)).id, "SUCCESS");
  const put = await createCli(node.url).blanket("data", "put", "taken", "--from", "name:ft:m:1");
  expect(put).toMatchObject({ code: 0, out: "taken@1\n" });
  expect([await pathsOf("inside"), await pathsOf("taken")]).toEqual([["w"], ["w"]]);
});

test("put continues by itself after the node was killed", async () => {
  const { proxy, far } = await throughProxy();
  const held = proxy.holdAfter("up", 16 * megabyte);
  const put = far.putData("survivor", await directoryWith({ large }));
  await held;
  await node.kill("SIGKILL");
  proxy.cutAll();
  node = await node.restart();
  expect(await put).toMatchObject({ version: 1, bytes: large.length });
});
