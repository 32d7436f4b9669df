/**
 * Goal: a client with several addresses survives a node, and repeats only what is safe to repeat.
 * Method: servers that fail at a chosen moment. test/e2e/cluster-failover.test.ts has real nodes.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { json, text } from "node:stream/consumers";

import { expect, onTestFinished, test } from "vitest";

import { waitForTask } from "../../../src/cli/actions/wait-for-task.ts";
import { createClient } from "../../../src/client/client.ts";
import { serveWith } from "../../support/odd-server.ts";

type Answer = (request: IncomingMessage, reply: ServerResponse) => unknown;

const down = "http://127.0.0.1:1";

/** A node that fails every request after its first `lives`. */
async function node(answer: Answer, lives = Infinity): Promise<string> {
  let count = 0;
  const { url } = await serveWith((request, reply) => {
    if (count >= lives) return void reply.destroy();
    if (request.url === "/version") return void reply.end("{}");
    count += 1;
    answer(request, reply);
  });
  return url;
}

const saying = (body: string) => node((_request, reply) => reply.end(body));
const dyingAfter = (body: string) =>
  node((_request, reply) => reply.write(body, () => reply.socket?.end()), 1);

function clientOf(...urls: string[]) {
  const client = createClient({ url: urls.join(",") });
  onTestFinished(client.close);
  return client;
}

test("nodes that are down, hang or are no nodes get no change", async () => {
  const methods: unknown[] = [];
  const hung = await serveWith(({ method }) => methods.push(method));
  const foreign = await serveWith((_request, reply) => reply.end("<html>"));
  const live = await saying('{"id": "a"}');
  const client = clientOf(down, hung.url, foreign.url, live);
  expect(await client.signal("a", "USR1")).toEqual({ id: "a" });
  expect([client.url, methods]).toEqual([live, ["GET"]]);
});

test("a change that may have arrived is not sent again, and the next one moves on", async () => {
  let count = 0;
  const client = clientOf(
    await dyingAfter("{"),
    await node((_request, reply) => reply.end(`{"attempt": ${(count += 1)}}`)),
  );
  await expect(client.retryTask("a")).rejects.toThrow("may have accepted");
  expect(await client.retryTask("a")).toMatchObject({ attempt: 1 });
});

test("a submission gets a key only with several addresses, and keeps its own", async () => {
  const echo = await node(async (request, reply) => reply.end(JSON.stringify(await json(request))));
  expect((await clientOf(echo).submit({ type: "t" })).task.key).toBeUndefined();
  const client = clientOf(down, echo);
  expect(await client.submit({ type: "t" })).toMatchObject({
    created: true,
    task: { key: expect.stringMatching(/^auto-/) },
  });
  expect(await client.submit({ type: "t", key: "k" })).toMatchObject({
    created: false,
    task: { key: "k" },
  });
});

test("the next node gets a moment to hear of a task", async () => {
  const unknown = ['{"code": "TASK_UNKNOWN", "error": "no"}'];
  const behind = await node((_request, reply) =>
    reply.writeHead(unknown.length > 0 ? 404 : 200).end(unknown.pop() ?? '{"id": "a"}'),
  );
  expect(await clientOf(await dyingAfter("{"), behind).task("a")).toMatchObject({ id: "a" });
});

test("a raw log continues at its byte, unless it has changed", async () => {
  const read = async (whole: string) =>
    text(await clientOf(await dyingAfter("abc"), await saying(whole)).readLog("a", "stdout"));
  expect(await read("abcdef")).toBe("abcdef");
  for (const changed of ["xbcdef", "ab"])
    await expect(read(changed)).rejects.toMatchObject({ code: "DOWNLOAD_FAILED" });
});

test("the lines of a log continue after the last whole one", async () => {
  const next = await node(({ headers }, reply) =>
    reply.end(`data: after ${String(headers["last-event-id"])}\n\n`),
  );
  const lines = clientOf(await dyingAfter("id: 4\ndata: one\n\nid: 8\nda"), next).logLines("a", {
    stream: "stdout",
  });
  expect(await Array.fromAsync(lines)).toMatchObject([{ text: "one" }, { text: "after 4" }]);
});

test("an end that the next node repeats is dropped, but not a later one", async () => {
  const ended = (id: string, ms: number) =>
    `data: ${JSON.stringify({ event: "task:ended", id, at: new Date(ms) })}\n\n`;
  const client = clientOf(
    await dyingAfter(ended("a", 0) + ended("b", 0)),
    await saying(ended("b", 9) + ended("a", 60_000)),
  );
  const seen = [];
  for await (const event of client.events(undefined, new AbortController().signal)) {
    if (seen.push(event) === 3) break;
  }
  expect(seen).toMatchObject([{ id: "a" }, { id: "b" }, { id: "a" }]);
});

test("a wait that gives up names every node and the task", async () => {
  const wait = waitForTask(clientOf(down, `${down}/b`), "job", () => false, { seenAt: 0 });
  await expect(wait).rejects.toThrow(/:1 \(ECONNREFUSED\), .*\/b .* job goes on.*blanket wait job/);
});
