/**
 * Goal: the client gives a node up that says nothing, and no other.
 * Method: small servers that are slow in each way that a node or its user may be.
 */
import { writeFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { createServer as createSocketServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import { createClient, type Client } from "../../../src/client/client.ts";
import { eventually } from "../../support/eventually.ts";
import { listen, serveWith } from "../../support/odd-server.ts";
import { shownTask } from "../../support/shown.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

/** On a busy machine, the short timeouts of these tests may pass before the answer begins. */
async function begun(asking: Client) {
  return (await eventually("the answer begins", () => asking.archive("1"))).bytes;
}

test("silence is given up", async () => {
  const server = createSocketServer(() => undefined);
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${await listen(server)}`;
  const asking = createClient({ url, timeoutMs: 50 });
  await expect(asking.nodes()).rejects.toThrow("timed out");
});

test("an answer that is read slowly is no silence", async () => {
  // More than the client buffers, but the kernel takes it at once. The server shares this process,
  // so it would be truly silent in a stall if it had more to send.
  const bytes = 512 * 1_024;
  const asking = await serveWith((_request, reply) => reply.end(Buffer.alloc(bytes)), 100);
  let received = 0;
  for await (const chunk of await begun(asking)) {
    if (received === 0) await sleep(300);
    received += chunk.length;
  }
  expect(received).toBe(bytes);
});

test("what came while the process stood still, as at a full pipe, is no silence", async () => {
  let answering: ServerResponse | undefined;
  const asking = await serveWith((_request, reply) => {
    answering = reply;
    reply.write("one");
  }, 100);
  const chunks = (await begun(asking))[Symbol.asyncIterator]();
  expect(String((await chunks.next()).value)).toBe("one");
  setImmediate(() => {
    answering?.end("two");
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  });
  expect(String((await chunks.next()).value)).toBe("two");
});

test("silence in the middle of an answer is given up", async () => {
  const asking = await serveWith((_request, reply) => reply.write("some"), 50);
  const read = async () => {
    for await (const chunk of await begun(asking)) expect(String(chunk)).toBe("some");
  };
  await expect(read()).rejects.toThrow("aborted");
});

test("blobs may take other nodes longer to fetch than any answer may take", async () => {
  const blobs = { missing: [], bytesMax: 1, received: {} };
  const path = join(await tempDirectory(), "a");
  writeFileSync(path, "");
  const files = [{ path, destination: "a" }];
  const asking = await serveWith(({ url }, reply) => {
    if (url === "/blob/missing") reply.end(JSON.stringify(blobs));
    else setTimeout(() => reply.end(JSON.stringify(shownTask())), 300);
  }, 50);
  // The first request for blobs has the short timeout.
  const { task } = await eventually("it is submitted", () => asking.submit({ type: "t" }, files));
  expect(task).toEqual(shownTask());
  const edited = await eventually("it is edited", () => asking.editTask("0e", {}, { files }));
  expect(edited).toEqual(shownTask());
});
