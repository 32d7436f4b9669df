/**
 * Goal: `GET /task/:id?wait` holds its response until the task ends, and holds nothing afterwards.
 * Method: real requests against a fake product with a manual clock.
 */
import { connect } from "node:net";

import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";

import { limits } from "../../../src/core/limits.ts";
import { eventually } from "../../support/eventually.ts";
import { startRest, type Rest } from "../../support/rest.ts";
import { shownTask } from "../../support/shown.ts";

const task = shownTask({ state: "RUNNING" });
const path = `/task/${task.id}?wait=30s`;

let rest: Rest;
beforeEach(async () => {
  rest = await startRest();
  rest.control.put(task);
});
afterEach(() => rest.stop());

const untilOpen = (count: number) =>
  eventually(`${count} waits are open`, () => rest.control.open === count);

test("returns the task when it ends, and at once afterwards", async () => {
  const held = rest.ask("GET", path);
  await untilOpen(1);
  rest.control.end(task.id, "ERROR");
  for (const answer of [await held, await rest.ask("GET", path)]) {
    expect([answer.status, answer.json()]).toMatchObject([200, { state: "ERROR" }]);
    expect(answer.headers.etag).toBeDefined();
  }
  expect(rest.clock.pending()).toBe(0);
});

test("returns the task as it is when the time has passed", async () => {
  rest.control.put({ ...task, state: "WAITING" });
  const held = rest.ask("GET", path);
  await untilOpen(1);
  rest.control.put(task);
  rest.clock.advance(30_000);
  expect([(await held).status, (await held).json()]).toEqual([200, task]);
});

test("ends when the caller disconnects", async () => {
  const socket = connect(Number(new URL(rest.url).port), "127.0.0.1");
  socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
  await untilOpen(1);
  socket.destroy();
  await untilOpen(0);
  expect([rest.clock.pending(), rest.metrics.gaugeValue("streams_open")]).toEqual([0, 0]);
});

test("returns 503 when the node stops", async () => {
  const held = rest.ask("GET", path);
  await untilOpen(1);
  await rest.stop(0);
  expect([(await held).status, (await held).json()]).toMatchObject([
    503,
    { code: "NODE_STOPPING" },
  ]);
  rest = await startRest();
});

test("beyond their limit, reads cannot wait, but submissions still can", async () => {
  const { readWaitsMax } = limits;
  onTestFinished(() => void Object.assign(limits, { readWaitsMax }));
  Object.assign(limits, { readWaitsMax: 1 });
  const read = rest.ask("GET", path);
  await untilOpen(1);
  expect((await rest.ask("GET", path)).json()).toMatchObject({ code: "STREAMS_TOO_MANY" });
  expect((await rest.ask("GET", `/task/${task.id}`)).status).toBe(200);
  const submitted = rest.ask("POST", "/task/?wait=30s", { body: '{"type": "bash_task"}' });
  await untilOpen(2);
  rest.clock.advance(30_000);
  expect([(await read).status, (await submitted).status]).toEqual([200, 504]);
});

test.each(["soon", "25h"])("refuses wait=%s", async (wait) => {
  const answer = await rest.ask("GET", `/task/${task.id}?wait=${wait}`);
  expect(answer.json()).toMatchObject({ code: "QUERY_INVALID", details: { field: "wait" } });
});
