/**
 * Goal: the files and logs of an array take a few requests, and each member keeps its access rules.
 * Method: one real node behind a proxy that counts requests.
 */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { createCli } from "../../support/cli.ts";
import { type CountingProxy, startCountingProxy } from "../../support/counting-proxy.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const items = Array.from({ length: 30 }, (_, n) => n + 1);
const requestsMax = 6;

let node: TestNode;
let proxy: CountingProxy;
let id: string;

beforeAll(async () => {
  node = await startTestNode({ args: ["--slots", "4"] });
  proxy = await startCountingProxy(node.url);
  // The second member is too large for a shared response.
  const command = 'echo "item {}"; [ {} != 2 ] || head -c 400000 /dev/urandom > large';
  const ran = await createCli(node.url).blanket(
    "run",
    "--array",
    "1-30",
    "--wait",
    "--json",
    "--",
    command,
  );
  ({ id } = JSON.parse(ran.out) as TaskView);
});
afterAll(async () => {
  proxy?.[Symbol.dispose]();
  await node?.dispose();
});

async function outputOf(...args: string[]): Promise<string> {
  const { code, out, err } = await createCli(proxy.url).blanket(...args);
  expect(code, err).toBe(0);
  expect(proxy.take().length).toBeLessThanOrEqual(requestsMax);
  return out;
}

test("get and export save every member", async () => {
  const directory = await tempDirectory();
  await outputOf("get", id, join(directory, "got"));
  const logOf = (item: number) =>
    readFileSync(join(directory, `got/${item}/blanket.stdout.log`), "utf8");
  expect(items.map(logOf)).toEqual(items.map((item) => `item ${item}\n`));
  expect(statSync(join(directory, "got/2/large")).size).toBe(400_000);

  await outputOf("export", join(directory, "export"));
  const tarballs = readdirSync(join(directory, "export")).filter((name) => name.endsWith(".gz"));
  expect(tarballs).toHaveLength(items.length);
  for (const name of tarballs)
    expect(statSync(join(directory, "export", name)).mode & 0o077).toBe(0);
});

test("logs prints and searches the members in order", async () => {
  expect(await outputOf("logs", id)).toBe(items.map((item) => `item ${item}\n`).join(""));
  const lines = (await outputOf("logs", id, "--json", "--tail", "1")).trim().split("\n");
  expect(lines.map((line) => JSON.parse(line))).toMatchObject(
    items.map((index) => ({ index, stream: "stdout", text: `item ${index}` })),
  );
  expect(await outputOf("logs", id, "--grep", "item 3")).toMatch(
    /^\w+ 3:stdout:1:item 3\n\w+ 30:stdout:1:item 30\n$/,
  );
});

test.each(["logs", "archives"])("a restricted token reads only its types' %s", async (route) => {
  const post = (path: string, body: object, headers = {}) =>
    fetch(node.url + path, { method: "POST", body: JSON.stringify(body), headers });
  const own = (await (await post("/task/?wait=30s", { type: "echo_task" })).json()) as TaskView;
  const [other] = (await (await fetch(`${node.url}/task/?parent=${id}`)).json()) as TaskView[];
  const created = await post("/token/", { scope: "read", name: route, types: ["echo_task"] });
  const { token } = (await created.json()) as { token: string };

  const tasks = [{ id: other?.id }, { id: own.id }];
  const answer = await post(`/results/${route}`, { tasks }, { authorization: `Bearer ${token}` });
  const [refused, read] = (await answer.text())
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(refused).toEqual({
    id: other?.id,
    error: expect.objectContaining({ code: "TASK_UNKNOWN" }),
  });
  expect(read).toHaveProperty(route === "logs" ? "events" : "archive");
});
