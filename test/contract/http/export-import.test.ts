/**
 * Goal: exported tasks come out line by line, and are taken in with their archives, whatever else a
 * client sends.
 * Method: real requests against a fake product.
 */
import { afterAll, beforeAll, expect, it } from "vitest";

import type { ExportedTask } from "../../../src/core/task/exported-task.ts";
import { multipartBody, startRest, type Rest } from "../../support/rest.ts";
import { shownTask } from "../../support/shown.ts";
import { endedTask, storedTask, taskIdAt } from "../../support/stored.ts";

let rest: Rest;
beforeAll(async () => {
  rest = await startRest();
});
afterAll(() => rest.stop());

const lineOf = (number: number) =>
  JSON.stringify({ record: endedTask(taskIdAt(number)), nodes: { ada: "rabbit" }, type: "any" });

it("answers ended tasks, one a line", async () => {
  rest.control.put(shownTask({ id: taskIdAt(90), state: "SUCCESS" }));
  rest.control.put(shownTask({ id: taskIdAt(91), state: "RUNNING" }));
  const answer = await rest.ask("GET", "/task/export?since=2026-01-01T00:00:00Z&types=a,b");
  expect(answer.headers).toMatchObject({
    "content-type": "application/jsonl; charset=utf-8",
    "cache-control": "no-store",
  });
  const tasks = answer.text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as ExportedTask);
  expect(tasks.map(({ id, record }) => [id, record.id])).toEqual([[taskIdAt(90), taskIdAt(90)]]);
  expect((await rest.ask("GET", "/task/export?since=tuesday")).status).toBe(400);
});

it("takes in a task alone, and answers 200 where it was there", async () => {
  const body = lineOf(1);
  const first = await rest.ask("POST", "/task/import", { body });
  expect([first.status, first.headers["location"]]).toEqual([201, `/task/${taskIdAt(1)}`]);
  expect((await rest.ask("POST", "/task/import", { body })).status).toBe(200);
});

it("takes in archives of its attempts beside it", async () => {
  const id = taskIdAt(2);
  const part = (name: string, content: string) => ({ name, content, filename: "a.tar.gz" });
  const files = [part(`${id}@1.tar.gz`, "first"), part(`${id}.tar.gz`, "second")];
  const data = { name: "data", content: lineOf(2) };
  const answer = await rest.ask("POST", "/task/import", multipartBody([data, ...files]));
  expect(answer.status).toBe(201);
  expect(rest.control.blobs.get(`${id}@1`)?.toString()).toBe("first");
  expect(rest.control.blobs.get(`${id}@2`)?.toString()).toBe("second");

  // Read away where nobody needs them.
  const long = part(`${id}.tar.gz`, "x".repeat(3_000_000));
  expect((await rest.ask("POST", "/task/import", multipartBody([data, long]))).status).toBe(200);
});

it.each([
  ["nothing", {}],
  ["no JSON", { body: "{" }],
  ["a record that is none", { body: '{"record": {"id": 1}, "nodes": {}}' }],
  ["an open task", { body: JSON.stringify({ record: storedTask(3), nodes: {} }) }],
  ["files first", multipartBody([{ name: "a", content: "", filename: "a" }])],
  [
    "files of another task",
    multipartBody([
      { name: "data", content: lineOf(4) },
      { name: `${taskIdAt(5)}.tar.gz`, content: "", filename: "a" },
    ]),
  ],
])("refuses %s", async (_what, request) => {
  expect((await rest.ask("POST", "/task/import", request)).status).toBe(400);
});
