/**
 * Goal: a stream that cannot resume is kept through minutes of silence, and one that can is not.
 * Method: a WebSocket server that sends only what the test says, and a fake clock.
 */
import { once } from "node:events";
import { createServer } from "node:http";

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { type WebSocket, WebSocketServer } from "ws";

import { createClient } from "../../../src/client/client.ts";
import { encodeFrame, type Frame } from "../../../src/core/stream/frames.ts";
import { listen } from "../../support/odd-server.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] }));
afterEach(() => void vi.useRealTimers());

const minuteMs = 60_000;

async function open(verb: "attach" | "exec" | "forward", options?: { canResume: boolean }) {
  const server = createServer();
  const accepted = once(new WebSocketServer({ server }), "connection");
  const notices: boolean[] = [];
  const url = `http://127.0.0.1:${await listen(server)}`;
  const client = createClient({ url, onSilence: (isSilent) => notices.push(isSilent) });
  const link = await client.openStream(verb, "1", {}, undefined, options);
  const [node] = (await accepted) as [WebSocket];
  onTestFinished(() => {
    node.terminate();
    server.close();
  });
  notices.length = 0;
  const frames = link.frames[Symbol.asyncIterator]();
  const send = (frame: Frame) => node.send(encodeFrame(frame));
  return { node, notices, send, next: () => frames.next() };
}

test.each([
  ["exec", undefined],
  ["forward", undefined],
  ["attach", { canResume: false }],
] as const)("%s outlasts five minutes and TCP's next try, with notices", async (verb, options) => {
  const { node, notices, send, next } = await open(verb, options);
  const first = next();
  vi.advanceTimersByTime(15_000);
  expect(notices).toEqual([]);
  vi.advanceTimersByTime(7 * minuteMs);
  expect(notices).toEqual([true]);
  // It finds out whether the node still knows the connection.
  await once(node, "ping");
  send({ kind: "end" });
  expect([(await first).value, notices]).toEqual([{ kind: "end" }, [true, false]]);
});

test.each([
  ["exec", 10 * minuteMs, [true]],
  ["attach", 20_000, []],
] as const)("%s gives up after %i ms, and blames the silence", async (verb, limitMs, said) => {
  const { notices, next } = await open(verb);
  const first = next();
  vi.advanceTimersByTime(limitMs + 1_000);
  const error = { code: "NODE_UNREACHABLE", details: { reason: "TIMEOUT" } };
  await expect(first).rejects.toMatchObject(error);
  expect(notices).toEqual(said);
});

test("the time in which the caller does not read is no silence", async () => {
  const { notices, send, next } = await open("exec");
  send({ kind: "ready", offset: 0 });
  await next();
  vi.advanceTimersByTime(60 * minuteMs);
  send({ kind: "exit" });
  expect([(await next()).value, notices]).toEqual([{ kind: "exit" }, []]);
});

test("a connection that closes ends the stream at once", async () => {
  const { node, next } = await open("exec");
  node.terminate();
  await expect(next()).rejects.toMatchObject({ details: { reason: "ECONNRESET" } });
});
