/** Groups and dependents survive an export and import, or are refused. Two engines on doubles. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "vitest";

import { parseImportedTaskBody } from "../../../../src/contract/rest/exported-task.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";
import { eventually } from "../../../support/eventually.ts";

const page = { limit: 100, offset: 0, newestFirst: false };
const film = `[steps.frames]\ntype = "plain"\nmatrix = { N = [1, 2] }
[steps.cut]\ncommand = "true"\nneeds = ["frames"]`;

let source: EngineWorld;
let target: EngineWorld;
beforeEach(async () => {
  source = await createEngineWorld();
  target = await createEngineWorld({ nodeId: "node-2", name: "otter" });
  writeFileSync(join(source.types, "film.toml"), film);
});
afterEach(() => Promise.all([source.dispose(), target.dispose()]));

async function* none() {}

const exported = (filter = {}) => Array.fromAsync(source.engine.control.export(filter));

function importLine(line) {
  const { control } = target.engine;
  const body = parseImportedTaskBody(JSON.parse(JSON.stringify(line)), true);
  return line.format === 2 ? control.importUnfinished(body, none()) : control.import(body, none());
}

async function finish(parent: string, position: number, exitCode: number) {
  const { id } = await eventually("the member is launched", async () => {
    await source.clock.run(1_000);
    return (await source.engine.control.list({ parent }, page))[position];
  });
  await source.reaches(id, "RUNNING");
  source.runner.end(id, { exitCode });
  await source.reaches(id, exitCode === 0 ? "SUCCESS" : "ERROR");
}

it("an ended workflow keeps its counts, members and steps", async () => {
  const { id } = await source.submit({ type: "film" });
  await finish(id, 0, 0);
  expect(await exported()).toEqual([]);
  await finish(id, 1, 0);
  await finish(id, 2, 1);
  const ended = await source.reaches(id, "ERROR");
  // Two members ended earlier, and have another type.
  const lines = await exported({ types: ["film"], finishedAfter: Date.parse(ended.finishedAt) });
  expect(lines).toHaveLength(4);
  for (const line of lines) await importLine(line);
  await target.clock.run(600_000);

  const [before, after] = [source.engine.control, target.engine.control];
  expect(await after.list({}, page)).toMatchObject([{ id, state: "ERROR", group: ended.group }]);
  expect(await after.count({ parent: id })).toBe(3);
  expect(await after.steps(id)).toEqual(await before.steps(id));
  expect(target.runner.launched).toEqual([]);
  const cleanup = await target.submit({ after: [{ task: id, on: "failure" }] });
  await target.reaches(cleanup.id, "RUNNING");
});

it("an unfinished group and its dependent are refused, and nothing starts", async () => {
  const { id } = await source.submit({ type: "film" });
  const dependent = await source.submit({ after: [{ task: id, on: "always" }] });
  await finish(id, 0, 0);
  const refused = [];
  for (const line of await exported({ isAll: true })) {
    await importLine(line).catch(({ code }) => refused.push([line.id, code]));
  }
  expect(Object.fromEntries(refused)).toEqual({
    [id]: "FEATURE_UNSUPPORTED",
    [dependent.id]: "FEATURE_UNSUPPORTED",
  });
  await target.clock.run(600_000);
  expect(await target.engine.control.list({ members: true }, page)).toMatchObject([
    { state: "SUCCESS", parent: id },
  ]);
});

it("a task whose dependencies have ended resumes without them", async () => {
  const first = await source.submit({ tags: ["far"] });
  await source.engine.control.cancel(first.id);
  const { id } = await source.submit({ after: [{ task: first.id, on: "always" }] });
  await source.reaches(id, "RUNNING");
  const { task } = await importLine((await exported({ isAll: true })).at(-1));
  expect(task).toMatchObject({ state: "PAUSED", after: [{ id: first.id, ended: true }] });
  await target.engine.control.resume(task.id);
  await target.reaches(task.id, "RUNNING");
});
