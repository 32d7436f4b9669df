/**
 * Goal: a webhook or a new file starts its work once.
 * Method: two real nodes, one with `hook_listen`, and the shipped inbox_example on a schedule.
 * @module-tag smoke
 */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { hookSecret, hookTable, signed } from "../support/hooks.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";

let rabbit: TestNode;
let otter: TestNode;

beforeAll(async () => {
  rabbit = await startTestNode({
    environment: { BLANKET_NAME: "rabbit", BLANKET_HOOK_LISTEN: "0" },
  });
  otter = await joinTestCluster(rabbit, { name: "otter" });
});

afterAll(() => Promise.all([rabbit?.dispose(), otter?.dispose()]));

const get = async (path: string, node = rabbit) => (await node.request("GET", path)).json();

test("a signed push that is delivered to two nodes at once starts one task", async () => {
  const cli = createCli(rabbit.url);
  const file = join(await tempDirectory(), "build.toml");
  writeFileSync(
    file,
    `command = 'printf "%s|" {{.TITLE}} "$GIT_HOOK"; cat payload'
environment.required = [{ name = "TITLE" }]${hookTable()}variables = { TITLE = "/title" }`,
  );
  expect(await cli.output("validate", file)).toContain("serves no hooks");
  await rabbit.request("PUT", "/secret/GIT_HOOK", { value: hookSecret });
  await cli.output("apply", file);
  await eventually("otter has it", async () => (await get("/hook/", otter))[0].problem === null);
  const [, hookUrl] = /serving hooks at (\S+)\/hook/.exec(rabbit.output());
  for (const path of ["/task/", "/hook/", "/docs", "/"]) {
    expect((await fetch(hookUrl + path)).status).toBe(404);
  }

  const title = "it's $(echo run) `echo run` {{.HOME}}\n🦦";
  const send = (url: string, secret?: string) =>
    fetch(`${url}/hook/push`, { method: "POST", ...signed({ title }, secret) });
  expect((await send(hookUrl, "wrong")).status).toBe(401);
  expect(await get("/task/?types=build")).toEqual([]);
  const answers = await Promise.all([send(hookUrl), send(otter.url)]);
  const [{ task }, second] = await Promise.all(answers.map((answer) => answer.json()));
  expect(second.task).toBe(task);
  await rabbit.reaches(task, "SUCCESS");
  expect(await get("/task/?types=build")).toMatchObject([{ id: task, owner: "hook push" }]);
  expect(await cli.output("logs", task)).toBe(`${title}||${JSON.stringify({ title })}`);
  const listed = await cli.output("ls", "hooks");
  expect(listed).toMatch(new RegExp(`otter +\\w+ +${task.slice(0, 8)}`));
  expect(listed).toMatch(/rabbit +rejected .*does not match/);
});

test("inbox_example processes each file of a directory, whatever its name", async () => {
  const INBOX = await tempDirectory();
  const names = ["-n $(a) 'b' ", "two\nlines.csv"];
  for (const name of [...names, "late.part"]) writeFileSync(join(INBOX, name), "12345");
  const task = { type: "inbox_example", environment: { INBOX, QUIET_SECONDS: 0 } };
  await rabbit.request("PUT", "/schedule/inbox", { when: "@every 2s", task });
  const run = await eventually("a run has succeeded", async () => {
    return (await get("/task/?types=inbox_example&states=SUCCESS")).find(({ parent }) => !parent);
  });
  const logs = await createCli(rabbit.url).blanket("logs", run.id, "--step", "process");
  expect(logs.out.match(/\b5 '?\//g)).toHaveLength(2);
  expect(readdirSync(join(INBOX, ".taken", run.id)).toSorted()).toEqual(names);
  expect(readdirSync(INBOX).toSorted()).toEqual([".taken", "late.part"]);
});
