/**
 * Goal: a wait uses long polls, and falls back to paced polling with a node that has none.
 * Method: small servers that hold, refuse or ignore `?wait`.
 */
import { expect, test } from "vitest";

import { waitForTask } from "../../../src/cli/actions/wait-for-task.ts";
import { waitForAny } from "../../../src/client/follow/wait-for-any.ts";
import { eventually } from "../../support/eventually.ts";
import { serveWith } from "../../support/odd-server.ts";
import { shownTask } from "../../support/shown.ts";

const task = shownTask({ state: "RUNNING" });
const running = JSON.stringify(task);
const ended = JSON.stringify({ ...task, state: "SUCCESS" });
const refusal = (code: string) => JSON.stringify({ error: "no.", code, details: {} });
const waitOf = ({ url = "" }) => url.split("?wait=")[1];

/** Records each request's `wait`, and reports the end in the last of `count` responses. */
async function recording(count: number, timeoutMs = 0, first = running) {
  const waits: unknown[] = [];
  const client = await serveWith((request, reply) => {
    reply.end(waits.push(waitOf(request)) < count ? first : ended);
  }, timeoutMs);
  return { client, waits };
}

test.for([
  { idleMs: 0, wait: "15000ms" },
  { idleMs: 8_000, wait: "4000ms" },
])("with an idle timeout of $idleMs ms, a long poll takes $wait", async ({ idleMs, wait }) => {
  const { client, waits } = await recording(3, idleMs);
  expect(await client.wait("name")).toMatchObject({ state: "SUCCESS" });
  expect(waits).toEqual([undefined, wait, wait]);
});

test("the wait for a task that was just submitted begins with a long poll", async () => {
  const { client, waits } = await recording(1);
  await waitForTask(client, task.id, undefined, { seenAt: Date.now(), seen: task });
  expect(waits).toEqual(["15000ms"]);
});

test("a node that ignores the parameter is polled at intervals until the timeout", async () => {
  const { client, waits } = await recording(Infinity);
  await expect(client.wait("name", { timeoutMs: 200 })).rejects.toMatchObject({
    code: "WAIT_TIMEOUT",
  });
  expect(waits.length).toBeLessThan(14);
  for (const wait of waits.filter(Boolean)) expect(parseInt(wait, 10)).toBeLessThanOrEqual(200);
});

test.for([
  { code: "STREAMS_TOO_MANY", status: 429, refusals: 3 },
  { code: "NODE_STOPPING", status: 503, refusals: 3 },
])("a wait goes on after $code", async ({ code, status, refusals }) => {
  const seen = { polls: 0, refusals: 0 };
  const client = await serveWith((request, reply) => {
    if (!waitOf(request)) return void reply.end((seen.polls += 1) < 4 ? running : ended);
    seen.refusals += 1;
    reply.writeHead(status).end(refusal(code));
  });
  expect(await client.wait("name")).toMatchObject({ state: "SUCCESS" });
  expect(seen.refusals).toBe(refusals);
});

test("many waits leave connections for other requests, and end when they are aborted", async () => {
  const held = new Set();
  let polls = 0;
  const client = await serveWith((request, reply) => {
    if (waitOf(request)) held.add(reply.once("close", () => held.delete(reply)));
    else reply.end(running, () => (polls += 1));
  });
  const stop = new AbortController();
  const waits = Array.from({ length: 10 }, () => client.wait("name", { signal: stop.signal }));
  await eventually("the others poll", () => polls > 30);
  expect(held.size).toBe(4);
  stop.abort("stopped");
  for (const end of await Promise.allSettled(waits))
    expect(end).toMatchObject({ reason: "stopped" });
  await eventually("the long polls have ended", () => held.size === 0);
});

test.for([
  { what: "a program's `until`", wait: (client) => client.wait("name", { until: () => false }) },
  { what: "a wanted state", wait: (client) => waitForTask(client, "name", () => false) },
  {
    what: "a progress line",
    wait: (client) =>
      waitForTask(client, "name", undefined, { progress: { isShown: true, end() {} } }),
  },
  {
    what: "a group in the CLI",
    first: JSON.stringify({ ...task, group: { kind: "workflow" } }),
    wait: (client) => waitForTask(client, "name", undefined),
  },
])("$what needs every poll", async ({ first, wait }) => {
  const { client, waits } = await recording(3, 0, first);
  await wait(client);
  expect(waits).toEqual([undefined, undefined, undefined]);
});

test("the CLI uses a long poll for a task if it shows nothing meanwhile", async () => {
  const { client, waits } = await recording(2);
  await waitForTask(client, "name", undefined);
  expect(waits).toEqual([undefined, "15000ms"]);
});

test("a wait for many tasks polls them together, and asks for the one that ends", async () => {
  const ids = Array.from({ length: 150 }, (_, index) => `id-${index}`);
  const asked: string[] = [];
  const listed: number[] = [];
  const viewOf = (id) => {
    const hasEnded = id === "id-120" && listed.length > 2;
    return { ...task, id, state: hasEnded ? "SUCCESS" : "RUNNING" };
  };
  const source = {
    task: async (id) => (asked.push(id), viewOf(id)),
    tasks: async (query) => (listed.push(query.ids.length), query.ids.map(viewOf)),
  };
  expect(await waitForAny(source, ids)).toMatchObject({ id: "id-120", state: "SUCCESS" });
  expect(asked).toEqual([...ids, "id-120"]);
  expect(listed).toEqual([100, 50, 100, 50]);
});
