/**
 * Goal: users see what their old tasks cost, and no command reaches them by accident.
 * Method: the real CLI against one real node.
 *
 * @module-tag smoke
 */
import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";

let node;
let cli;

beforeAll(async () => {
  node = await startTestNode();
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

const write = (megabytes) => `head -c ${megabytes}000000 /dev/urandom > f`;
const run = (name, ...words) => cli.blanket("run", "--wait", "--name", name, ...words);

test("ps sorts by size, and rm says what it frees", async () => {
  await run("middle", "--output", "f", "--", write(2));
  await run("large", "--array", "1-3", "--", write(2));
  await run("small", "--", write(1));
  const tasks = JSON.parse(await cli.output("ps", "--sort", "size", "--json"));
  expect(tasks.map(({ name, sizeBytes }) => [name, Math.floor(sizeBytes / 1e6)])).toEqual([
    ["large", 6],
    // Its output is also stored for dependents.
    ["middle", 4],
    ["small", 1],
  ]);
  expect(await cli.output("ps", "--sort", "size", "-l", "1")).toMatch(
    / SIZE .*\n.* large \(3\)\n6\.\d MB of 11\.\d MB in 1 task\n$/,
  );
  const dryRun = { action: "remove", filter: { name: "large" }, dryRun: true };
  const { frees } = await (await node.request("POST", "/task/bulk", dryRun)).json();
  expect(frees).toEqual({ totalBytes: tasks[0].sizeBytes, missingNodes: [] });
  const { err } = await cli.blanket("rm", "all", "-y", "-l", "2");
  expect(err).toMatch(/removing 2 tasks frees 7\.\d MB/);
});

test("the freed space leaves out the tasks that a token cannot remove", async () => {
  const token = (
    await cli.blanket("token", "create", "--scope", "submit", "--user", "ann", "--own")
  ).out.trim();
  await run("shared", "--", write(2));
  await cli.blanket("run", "--token", token, "--wait", "--name", "shared", "--", write(1));
  const response = await fetch(`${node.url}/task/bulk`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: JSON.stringify({ action: "remove", filter: { name: "shared" }, dryRun: true }),
  });
  expect((await response.json()).frees.totalBytes).toBeLessThan(2e6);
  const { err } = await cli.blanket("rm", "all", "-y", "--name", "shared", "--token", token);
  expect(err).toMatch(/removing 1 task frees 1\.\d MB/);
});

test("removing old tasks spares those that have not ended", async () => {
  const ended = await cli.submitted("echo_task", "--wait");
  const waiting = await cli.submitted("echo_task", "--in", "1h");
  const until = new Date(Date.now() + 60_000).toISOString();
  const dryRun = { action: "remove", filter: { types: "echo_task", until }, dryRun: true };
  const answer = await (await node.request("POST", "/task/bulk", dryRun)).json();
  expect(answer.matched).toBe(1);
  const remove = (...more) =>
    cli.output("rm", "all", "-yqt", "echo_task", "--until", until, ...more);
  expect(await remove()).toBe(`${ended}\n`);
  expect(await remove("-s", "SCHEDULED")).toBe(`${waiting}\n`);
});

test("a repeated key says that its task was removed", async () => {
  const repeat = () => cli.blanket("run", "--key", "once", "--wait", "--", "true");
  await repeat();
  await cli.output("rm", "key:once");
  expect((await repeat()).err).toContain("was removed");
});
