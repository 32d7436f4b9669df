/**
 * Goal: a task, a pack's item and `exec` read a data set through a link and a variable, and cannot
 * change it by accident.
 * Method: one `blanket node` with the real keeper.
 *
 * @module-tag smoke
 */
import { appendFileSync, chmodSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { canMount } from "../support/can-mount.ts";
import { createCli } from "../support/cli.ts";
import { putDataAt } from "../support/data-sets.ts";
import { eventually } from "../support/eventually.ts";
import { needsMounts, skipUnless } from "../support/needs.ts";
import { startTestNode, type TestNode } from "../support/node.ts";

let node: TestNode;

beforeAll(async () => {
  node = await startTestNode();
  await putDataAt(node.url, "cats", { "labels.json": "tabby\n" });
});

afterAll(() => node.dispose());

const text = async (path: string) => (await node.request("GET", path)).text();
const json = async (path: string) => JSON.parse(await text(path));
const stdout = (id: string) => text(`/task/${id}/log/raw`);

async function run(command: string, fields: object = {}) {
  const environment = { DEFAULT_COMMAND: command };
  const { id } = await node.submit({ type: "bash_task", environment, data: ["cats"], ...fields });
  return node.reaches(id, "SUCCESS", "ERROR");
}

async function runPack(command: string, fields: object = {}) {
  const { id } = await run(command, { array: { range: "1-3", pack: 3 }, ...fields });
  const [pack] = await json(`/task/?parent=${id}`);
  return { id: pack.id as string, items: await json(`/task/${pack.id}/items`) };
}

const read = 'cat cats/labels.json "$BLANKET_DATA_CATS/labels.json"';

test("a task and its exec have the link and the variable", async () => {
  const { id, state } = await run(read);
  expect([state, await stdout(id)]).toEqual(["SUCCESS", "tabby\ntabby\n"]);
  expect(await createCli(node.url).output("exec", id, "--", read)).toBe("tabby\ntabby\n");
});

test("a task in another directory has only the variable", async () => {
  const command =
    'cat "$BLANKET_DATA_CATS/labels.json"; [ ! -L "$BLANKET_APP_TASK_RESULTS_DIRECTORY/cats" ]';
  const { id, state } = await run(command, { cwd: "/" });
  expect([state, await stdout(id)]).toEqual(["SUCCESS", "tabby\n"]);
});

test("each item of a pack has the link, which is not one of its outputs", async () => {
  const { id, items } = await runPack(`${read} >out.json; [ $BLANKET_INDEX != 1 ] || rm cats`, {
    outputs: ["*", "**/*.json"],
  });
  expect(items).toMatchObject([{ state: "SUCCESS" }, { state: "SUCCESS" }, { state: "SUCCESS" }]);
  expect(await text(`/results/${id}/out.json?item=3`)).toBe("tabby\ntabby\n");
  expect(await text(`/results/${id}/?item=3`)).not.toContain("cats");
});

test("a write fails, and the reason says why", async () => {
  skipUnless(process.geteuid?.() !== 0 || canMount(), "needs a user, or a root that may mount");
  const refused = { exitCode: 1, cause: "exit-code", reason: expect.stringContaining("cats@1") };
  expect(await run("touch cats/index")).toMatchObject(refused);
  const { items } = await runPack('[ $BLANKET_INDEX = 2 ] && touch "$BLANKET_DATA_CATS/index"');
  expect(items[1]).toMatchObject(refused);
  expect(items[2].reason).not.toContain("cats@1");
});

test("root's mount changes nothing else, and is not on the host", async () => {
  needsMounts();
  const command = `echo $$; env | cut -d= -f1 | grep -v '^BLANKET_DATA_' | sort
    grep -E '^Sig(Blk|Ign)' /proc/self/status; ls /proc/self/fd; cat /proc/self/cgroup`;
  const [plain, mounted] = await Promise.all([run(command, { data: [] }), run(command)]);
  const [, ...expected] = (await stdout(plain.id)).split("\n");
  expect((await stdout(mounted.id)).split("\n")).toEqual([String(mounted.pid), ...expected]);
  expect(readFileSync("/proc/self/mountinfo", "utf8")).not.toContain(node.dataDirectory);
  const exec = await createCli(node.url).blanket("exec", mounted.id, "--", "touch cats/index");
  expect(exec.err).toContain("Read-only file system");
});

test("the tasks that could have read a damaged copy are marked", async () => {
  await putDataAt(node.url, "dogs", { name: "rex" });
  const command = "until [ -e release ]; do sleep 0.02; done";
  const { id: group } = await node.submit({
    type: "bash_task",
    environment: { DEFAULT_COMMAND: command },
    data: ["dogs", "cats"],
    array: { range: "1-1" },
  });
  const { id } = await eventually("it has a member", async () => {
    const [member] = await json(`/task/?parent=${group}`);
    return member?.pid > 0 && member;
  });
  const directory = join(node.dataDirectory, "results", id);
  chmodSync(join(directory, "dogs/name"), 0o644);
  appendFileSync(join(directory, "dogs/name"), "!");
  appendFileSync(join(directory, "release"), "");
  await eventually("it is marked", async () => (await node.task(id)).damagedData, 60_000);
  for (const each of [id, group]) expect((await node.task(each)).damagedData).toEqual(["dogs@1"]);
  expect(await createCli(node.url).output("ps", "-a")).toContain("damaged dogs@1");
});
