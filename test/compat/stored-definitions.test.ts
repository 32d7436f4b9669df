/** Types, schedules, secrets, pools and groups pass through a data directory and an export. */
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { ScheduleView } from "../../src/core/schedule/view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import {
  current,
  release,
  releasesSince,
  runCliJson,
  startNode,
  type Build,
} from "./support/builds.ts";
import { readDefinitions } from "./support/definitions.ts";
import { fill, listAll, runSchedule, totalOf } from "./support/fill.ts";
import { call, sameTask, script } from "./support/requests.ts";

const makers = releasesSince("0.2.0");

async function start(build: Build): Promise<TestNode> {
  const node = await startNode(build, { args: ["--name", "rabbit", "--slots", "2"] });
  onTestFinished(() => node.dispose());
  await call(node, "PUT", "/secret/PASSWORD", { value: "hunter2" });
  return node;
}

test.each(makers)("the data directory of $version opens whole", async (maker) => {
  const old = await start(maker);
  const { workflow, array, repair } = await fill(maker, old);
  const paused = await old.submit({ type: "sleep_task" });
  const blocked = await old.submit(script("true", { afterAny: [paused.id] }));
  // From 1,000 ended tasks on, the store also has a cache of their summaries.
  const idle = { type: "echo_task", tags: ["nobody"] };
  await call(
    old,
    "POST",
    "/task/",
    Array.from({ length: 1_000 }, () => idle),
  );
  await call(old, "POST", "/task/bulk", { action: "cancel", filter: { types: "echo_task" } });
  const read = async (node: TestNode) => ({
    definitions: await readDefinitions(node),
    schedules: await call<ScheduleView[]>(node, "GET", "/schedule/"),
    total: await totalOf(node, workflow),
  });
  const [before, tasks] = [await read(old), await listAll(old)];
  await old.kill("SIGTERM");

  const node = await old.restart(undefined, [current.launcher]);
  onTestFinished(() => node.dispose());
  expect(await read(node)).toMatchObject(before);
  const expected = tasks.map((task) => sameTask(task));
  expect(await listAll(node)).toMatchObject(expected);

  await runSchedule(node);
  repair();
  await call(node, "PUT", `/task/${array.id}/retry`);
  expect(await node.reaches(array.id, "SUCCESS")).toMatchObject({ group: { succeeded: 3 } });
  expect(await call(node, "GET", `/task/?parent=${array.id}&count=true`)).toBe(4);
  expect(await node.task(paused.id)).toMatchObject({ state: "WAITING" });
  await call(node, "PUT", `/task/${paused.id}/cancel`);
  await node.reaches(blocked.id, "SUCCESS");
});

test.each(makers)("an export of $version imports whole", (maker) => expectImport(maker, current));

test("this version's export imports whole into the release", () => expectImport(current, release));

async function expectImport(from: Build, to: Build): Promise<void> {
  const [source, target] = await Promise.all([start(from), start(to)]);
  const { workflow } = await fill(from, source);
  const ended = await listAll(source);
  await source.submit(script("true", { tags: ["nobody"], name: "unfinished" }));

  const backup = join(await tempDirectory(), "backup");
  await runCliJson(from, ["export", "--all", backup, "--url", source.url]);
  expect(await runCliJson(to, ["import", backup, "--url", target.url])).toMatchObject({
    imported: ended.length + 1,
    paused: 1,
    refused: 0,
  });

  // This version may show more fields, so the release's view decides which ones are compared.
  const oldFirst = <T>(original: T, imported: T) =>
    to === current ? ([original, imported] as const) : ([imported, original] as const);
  for (const task of ended) {
    const resultDir = task.resultDir.replace(source.dataDirectory, target.dataDirectory);
    const [oldView, newView] = oldFirst({ ...task, resultDir }, await target.task(task.id));
    // An import loses the names of a group's voters, and lists a copy although it has no files.
    const { copies: _copies, voters: _voters, ...ofGroup } = oldView;
    expect(newView).toMatchObject(sameTask(task.group ? (ofGroup as TaskView) : oldView));
  }
  expect(await target.task("unfinished")).toMatchObject({ state: "PAUSED" });
  expect(await totalOf(target, workflow)).toBe(await totalOf(source, workflow));

  expect(await call(target, "GET", "/schedule/report")).toMatchObject({ state: "PAUSED" });
  await call(target, "PATCH", "/schedule/report", { paused: false });
  const [before, after] = oldFirst(await readDefinitions(source), await readDefinitions(target));
  expect(after).toMatchObject({ exported: before.exported, pools: before.pools });
  await runSchedule(target);
}
