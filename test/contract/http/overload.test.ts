/** Admission control, against a product whose submissions end only when the test lets them. */
import { connect } from "node:net";

import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";

import { createBacklog } from "../../../src/adapters/http-fastify/admission/backlog.ts";
import { createPacer } from "../../../src/adapters/http-fastify/admission/pacer.ts";
import { createWindow } from "../../../src/adapters/http-fastify/admission/window.ts";
import { createClient } from "../../../src/client/client.ts";
import type { BlanketError } from "../../../src/core/errors.ts";
import { limits } from "../../../src/core/limits.ts";
import { graceMs } from "../../../src/core/peer/lag.ts";
import { createManualClock } from "../../doubles/manual-clock.ts";
import { eventually } from "../../support/eventually.ts";
import { type Rest, startRest } from "../../support/rest.ts";
import { shownTask } from "../../support/shown.ts";

const task = { type: "bash_task" };
const fullList = JSON.stringify(Array.from({ length: limits.submissionsMax }, () => task));

let rest: Rest;
let started: number;
let store: PromiseWithResolvers<void>;

beforeEach(async () => {
  rest = await startRest();
  started = 0;
  store = Promise.withResolvers();
  const submitted = { task: shownTask(), created: true, warnings: [] };
  rest.control.submit = async () => {
    started += 1;
    await store.promise;
    return submitted;
  };
});
afterEach(() => rest.stop());

const post = (body: string) => rest.ask("POST", "/task/", { body });
const backlogIs = (tasks: number) =>
  eventually("it is admitted", () => rest.metrics.gaugeValue("submissions_backlog") === tasks);

it("refuses only arrays once eight are waiting, and the client retries", async () => {
  const lists = Array.from({ length: 8 }, () => post(fullList));
  await backlogIs(8_000);
  expect(started).toBe(limits.creatingMin);

  // Malformed, to show that it is not parsed.
  const refused = await post(" [not JSON");
  expect([refused.status, refused.headers["retry-after"]]).toEqual([429, "1"]);
  expect(refused.json()).toMatchObject({
    code: "REQUESTS_TOO_MANY",
    details: { reason: "OVERLOADED", retryAfterSeconds: 1 },
  });
  expect((await rest.ask("GET", "/task/")).status).toBe(200);
  const single = post(JSON.stringify(task));
  await backlogIs(8_001);

  const refusal = Promise.withResolvers<BlanketError>();
  const client = createClient({ url: rest.url, onRetry: refusal.resolve });
  const retried = client.submitAll([task]);
  expect((await refusal.promise).details).toMatchObject({ reason: "OVERLOADED" });
  store.resolve();
  expect((await single).status).toBe(201);
  for (const list of lists) expect((await list).status).toBe(200);
  expect(await retried).toMatchObject([{ kind: "submitted" }]);
  client.close();
  expect(started).toBe(8_002);
  await backlogIs(0);
});

it.each([
  ["single tasks", limits.backlogSinglesMax, 1, true],
  ["bytes", 64, limits.backlogBytesMax / 64, false],
])("bounds %s, and frees the room of those that fail", async (_what, count, bytes, takesArray) => {
  const backlog = createBacklog(createManualClock());
  const hasRoom = (body?: Uint8Array): boolean => backlog.refusal(body) === undefined;
  const requests = Array.from({ length: count }, () => {
    expect(hasRoom()).toBe(true);
    return backlog.during({ bytes, listed: 0 }, () => store.promise);
  });
  expect([hasRoom(), hasRoom(Buffer.from('{"tags": []}'))]).toEqual([false, false]);
  expect(hasRoom(Buffer.from("\uFEFF\n[{}]", "utf16le"))).toBe(takesArray);
  store.reject(new Error("the disk is full"));
  await Promise.allSettled(requests);
  expect([hasRoom(), backlog.tasks()]).toEqual([true, 0]);
});

it.each([
  { lagMs: 500, hasFiles: false, isRefused: true },
  { lagMs: 500, hasFiles: true, isRefused: false },
  { lagMs: 500, peers: 2, isRefused: false },
  { lagMs: 0, hasFiles: false, isRefused: false },
])("refuses after a slow submission only if a larger cluster lags: %j", async (given) => {
  const { lagMs, hasFiles, peers = 9, isRefused } = given;
  const clock = Object.assign(createManualClock(), { lagMs: () => lagMs });
  const backlog = createBacklog(clock, () => peers);
  const refuses = () => backlog.refusal(undefined) !== undefined;
  await backlog.during({ bytes: 1, listed: 0, hasFiles }, async () => {
    expect(refuses()).toBe(false);
    clock.advance(2_000);
    expect(refuses()).toBe(isRefused);
  });
  expect(refuses()).toBe(isRefused);
  clock.advance(graceMs(lagMs));
  expect(refuses()).toBe(false);
});

it("takes one submission at a time after a pause, until one is stored quickly", async () => {
  const clock = Object.assign(createManualClock(), { lagMs: () => 1_000 });
  const backlog = createBacklog(clock, () => 9);
  const refuses = () => backlog.refusal(undefined) !== undefined;
  const refusesBeside = (storeMs) =>
    backlog.during({ bytes: 1, listed: 0 }, async () => {
      const isRefused = refuses();
      clock.advance(storeMs);
      return isRefused;
    });
  expect(await refusesBeside(2_000)).toBe(false);
  clock.advance(graceMs(1_000) - 1);
  expect(refuses()).toBe(true);
  clock.advance(1);
  expect(refuses()).toBe(false);
  expect(await refusesBeside(100)).toBe(true);
  expect(await refusesBeside(100)).toBe(false);
});

it("counts each of the submissions that one turn of the event loop reads", async () => {
  const { host, hostname, port } = new URL(rest.url);
  const body = JSON.stringify(task);
  const head = `POST /task/ HTTP/1.1\r\nhost: ${host}\r\ncontent-type: application/json`;
  const request = `${head}\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
  const earlier = Array.from({ length: limits.backlogSinglesMax - 1 }, () => request);
  const sockets = [earlier.join(""), request.repeat(10)].map((requests) => {
    const socket = connect(Number(port), hostname).resume();
    onTestFinished(() => void socket.destroy());
    return () => socket.write(requests);
  });
  sockets[0]();
  await backlogIs(limits.backlogSinglesMax - 1);
  sockets[1]();
  const backlog = () => rest.metrics.gaugeValue("submissions_backlog");
  await eventually("the backlog is full", () => backlog() >= limits.backlogSinglesMax);
  const admitted = backlog();
  store.resolve();
  await backlogIs(0);
  expect(admitted).toBe(limits.backlogSinglesMax);
});

it("lets the event loop turn between submissions that need no I/O", async () => {
  const pace = createPacer(createManualClock());
  const startedAtTurn = new Promise((resolve) => setImmediate(() => resolve(started)));
  for (let count = 0; count < 1_000; count += 1) await pace(async () => (started += 1));
  expect(await startedAtTurn).toBe(64);
});

it("does not let slow submissions block the others", async () => {
  const clock = createManualClock();
  const pace = createPacer(clock);
  for (let count = 0; count < limits.creatingMin; count += 1) void pace(() => store.promise);
  const quick = pace(async () => (started += 1));
  await clock.run(999);
  expect(started).toBe(0);
  await clock.run(1);
  expect(await quick).toBe(1);
});

it("creates fewer at once while they queue, but not because a link is long", () => {
  const window = createWindow();
  const sizeAfter = (elapsedMs: number): number => {
    for (let count = 0; count < limits.creatingMax; count += 1) window.onCreated(0, elapsedMs);
    return window.size(0);
  };
  expect(window.size(0)).toBe(limits.creatingMin);
  expect(sizeAfter(600)).toBe(limits.creatingMax);
  expect(sizeAfter(900)).toBe(limits.creatingMin);
  expect(sizeAfter(700)).toBe(limits.creatingMax);
  expect(window.size(60_000)).toBe(limits.creatingMin);
});
