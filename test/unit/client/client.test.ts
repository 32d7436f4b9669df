/**
 * Goal: the client asks REST what its methods say, streams uploads, goes on behind a break, and
 * names every failure.
 * Method: the real REST adapter over a fake node; small servers of our own where a node would not
 * misbehave by itself.
 */
import { truncateSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createSocketServer } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";

import { parseBaseUrl } from "../../../src/client/base-url.ts";
import { createClient, type Client } from "../../../src/client/client.ts";
import type { LogItem } from "../../../src/client/log.ts";
import type { NewTask } from "../../../src/client/submit.ts";
import { BlanketError } from "../../../src/core/errors.ts";
import { eventually } from "../../support/eventually.ts";
import { freePort } from "../../support/node.ts";
import { listen, serveWith } from "../../support/odd-server.ts";
import { startRest, type Rest } from "../../support/rest.ts";
import { shownTask } from "../../support/shown.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let rest: Rest;
let client: Client;

beforeAll(async () => {
  rest = await startRest();
  client = createClient({ url: `http://127.0.0.1:${rest.port}` });
});

afterAll(async () => {
  client.close();
  await rest.stop();
});

async function failureOf(act: Promise<unknown>): Promise<BlanketError> {
  try {
    await act;
  } catch (error) {
    if (error instanceof BlanketError) return error;
    throw error;
  }
  throw new Error("it did not fail");
}

async function collected(items: AsyncIterable<LogItem>): Promise<readonly LogItem[]> {
  const all: LogItem[] = [];
  for await (const item of items) all.push(item);
  return all;
}

describe("tasks", () => {
  test("are submitted, found, changed and removed", async () => {
    const { task, created, warnings } = await client.submit({
      type: "bash_task",
      environment: { A: 1 },
      key: "k1",
    });
    expect({ created, warnings }).toEqual({ created: true, warnings: [] });
    expect((await client.submit({ type: "bash_task", key: "k1" })).created).toBe(false);
    expect(await client.task(task.id)).toEqual(task);
    expect((await client.pauseTask(task.id)).state).toBe("PAUSED");
    expect((await client.resumeTask(task.id)).state).toBe("WAITING");
    expect((await client.cancelTask(task.id)).state).toBe("STOPPED");
    expect((await client.retryTask(task.id)).retryOf).toBe(task.id);
    expect(await client.removeTask(task.id)).toEqual({ id: task.id });
  });

  test("that are held are given up only with force", async () => {
    const held = shownTask({ state: "HELD" });
    rest.control.put(held);
    expect((await client.cancelTask(held.id)).state).toBe("HELD");
    await expect(client.retryTask(held.id)).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
    expect((await client.retryTask(held.id, true)).retryOf).toBe(held.id);
    expect(await client.why(held.id)).toMatchObject({ task: { state: "LOST" } });
    await client.removeTask(held.id);
  });

  test("are listed by what a query says", async () => {
    await client.tasks({
      states: ["ERROR", "LOST"],
      maxTags: [],
      types: ["a b"],
      limit: 3,
      reverseSort: true,
      finishedAfter: "1764000000",
    });
    expect(rest.control.lists.at(-1)).toEqual({
      filter: {
        states: ["ERROR", "LOST"],
        maxTags: [],
        types: ["a b"],
        finishedAfter: 1_764_000_000_000,
      },
      page: { limit: 3, offset: 0, newestFirst: true },
    });
  });

  test("take files along, which are streamed", async () => {
    const directory = await tempDirectory();
    const big = join(directory, "big");
    writeFileSync(big, Buffer.alloc(3_000_000, "x"));
    writeFileSync(join(directory, "empty"), "");
    const from = rest.control.submissions.length;
    await client.submit({ type: "bash_task", environment: { A: "ö" } }, [
      { path: big, destination: 'in/bi"g' },
      { path: join(directory, "empty"), destination: "empty" },
    ]);
    const [submission] = rest.control.submissions.slice(from);
    expect(submission?.files.map(({ path, sizeBytes }) => [path, sizeBytes])).toEqual([
      ['in/bi"g', 3_000_000],
      ["empty", 0],
    ]);
    expect(submission?.environment).toEqual({ A: "ö" });
  });

  test("an answer that comes before a file is sent ends the sending", async () => {
    const path = join(await tempDirectory(), "large");
    writeFileSync(path, "");
    truncateSync(path, 64 * 1_024 * 1_024);
    const closed = Promise.withResolvers<number>();
    const asking = await serveWith((request, reply) => {
      if (request.url === "/blob/copy") return void reply.end(JSON.stringify({ state: "done" }));
      if (request.url === "/blob/missing") {
        return void json(request).then(({ blobs }) =>
          reply.end(JSON.stringify({ missing: blobs, bytesMax: 2 ** 30, received: {} })),
        );
      }
      const refusal = { error: "no.", code: "UPLOAD_TOO_LARGE", details: {} };
      reply.writeHead(413).end(JSON.stringify(refusal));
      let bytes = 0;
      request.on("data", (chunk: Uint8Array) => (bytes += chunk.length));
      request.socket.once("close", () => closed.resolve(bytes));
      // Silence would end it otherwise.
    }, 600_000);
    const error = await failureOf(
      asking.submit({ type: "bash_task" }, [{ path, destination: "large" }]),
    );
    expect(error).toMatchObject({ code: "UPLOAD_TOO_LARGE", message: "no." });
    expect(await closed.promise).toBeLessThan(64 * 1_024 * 1_024);
  });

  test("a file that can't be read is named before anything is sent", async () => {
    const from = rest.control.submissions.length;
    const directory = await tempDirectory();
    const missing = { path: join(directory, "none"), destination: "none" };
    const error = await failureOf(client.submit({ type: "bash_task" }, [missing]));
    expect(error).toMatchObject({ code: "UPLOAD_INVALID" });
    expect(error.message).toContain("(no such file)");
    const unplaced = client.submit({ type: "bash_task" }, [{ path: directory }]);
    expect(await failureOf(unplaced)).toMatchObject({ code: "UPLOAD_INVALID" });
    const device = { path: "/dev/null", destination: "d" };
    expect((await failureOf(client.submit({ type: "bash_task" }, [device]))).message).toContain(
      "(it is not a regular file)",
    );
    expect(rest.control.submissions.length).toBe(from);
  });
});

describe("workers, types and nodes", () => {
  test("are listed and changed", async () => {
    const [worker] = await client.addWorkers({ tags: ["gpu"], count: 1 });
    expect(worker?.tags).toEqual(["gpu"]);
    expect((await client.workers()).map(({ id }) => id)).toContain(worker?.id);
    expect(await client.removeWorker(worker?.id ?? "")).toEqual({ id: worker?.id });
    expect((await client.taskTypes()).map(({ name }) => name)).toEqual(["bash_task"]);
    expect((await client.taskType("bash_task")).problems).toHaveLength(1);
    expect((await client.nodes()).map(({ name }) => name)).toEqual(["rabbit", "badger"]);
    expect(await client.cordonNode("badger", true)).toMatchObject({ cordoned: true });
    expect(await client.cordonNode("badger", false)).toMatchObject({ cordoned: false });
    expect(await client.drainNode("badger")).toMatchObject({ cordoned: true });
    expect(await client.removeNode("badger")).toMatchObject({ id: "12D3KooWpeer" });
    expect(await client.joinToken()).toEqual({ token: "blanket1_token" });
  });

  test("attached workers live until they are let go", async () => {
    const controller = new AbortController();
    const { workers, lost } = await client.attachWorkers(
      { tags: ["gpu"], count: 2 },
      controller.signal,
    );
    expect(workers.map(({ kind }) => kind)).toEqual(["attached", "attached"]);
    controller.abort();
    await expect(lost).rejects.toThrow();
    await eventually("the workers are gone", async () => {
      const left = await client.workers();
      return left.every(({ kind }) => kind !== "attached");
    });
  });

  test("a connection that breaks before it tells of workers may be tried again", async () => {
    const asking = await serveWith((_request, reply) => {
      reply.writeHead(201, { "content-type": "text/event-stream" });
      reply.write(":\n\n", () => reply.destroy());
    });
    const attaching = asking.attachWorkers({ tags: [], count: 1 }, new AbortController().signal);
    await expect(attaching).rejects.toMatchObject({ code: "NODE_UNREACHABLE" });
  });

  test("a connection that ends tells that the workers are lost", async () => {
    const asking = await serveWith((_request, reply) => {
      reply.writeHead(201, { "content-type": "text/event-stream" });
      reply.end("event: workers\ndata: []\n\n:\n\n");
    });
    const { lost } = await asking.attachWorkers(
      { tags: [], count: 1 },
      new AbortController().signal,
    );
    await expect(lost).rejects.toMatchObject({ code: "NODE_UNREACHABLE" });
  });
});

describe("logs", () => {
  test("are followed until the task has ended", async () => {
    const task = shownTask({ id: "aaaaaaaa-0000-8000-8000-000000000000", state: "RUNNING" });
    rest.control.put(task);
    const position = { stdout: 4, stderr: 0 };
    rest.control.tell(task.id, { kind: "line", stream: "stdout", text: "one", position });
    const items = client.followLog(task.id, { stream: "both" });
    expect((await items.next()).value).toEqual({ kind: "line", stream: "stdout", text: "one" });
    rest.control.tell(
      task.id,
      { kind: "line", stream: "stderr", text: "two", position: { stdout: 4, stderr: 4 } },
      { kind: "end", state: "SUCCESS" },
    );
    expect(await collected(items)).toEqual([
      { kind: "line", stream: "stderr", text: "two" },
      { kind: "end", state: "SUCCESS" },
    ]);
  });

  test("go on behind the last line after a break", async () => {
    const asked: (string | undefined)[] = [];
    const asking = await serveWith((request, reply, count) => {
      asked.push(request.headers["last-event-id"] as string | undefined);
      reply.writeHead(count === 2 ? 503 : 200, { "content-type": "text/event-stream" });
      if (count === 1) reply.write("id: 4\ndata: one\n\nid: 8\ndata: tw", () => reply.destroy());
      else if (count === 2) reply.end('{"error":"it stops.","code":"NODE_STOPPING"}');
      else reply.end('id: 8\ndata: two\n\nevent: end\ndata: {"state":"ERROR"}\n\n');
    });
    expect(await collected(asking.followLog("0e", { stream: "stderr" }))).toEqual([
      { kind: "line", stream: "stderr", text: "one" },
      { kind: "line", stream: "stderr", text: "two" },
      { kind: "end", state: "ERROR" },
    ]);
    expect(asked).toEqual([undefined, "4", "4"]);
  });

  test("a task that is unknown is told at once, and so is a node that is not there", async () => {
    const unknown = client.followLog("77", { stream: "both" });
    expect(await failureOf(unknown.next())).toMatchObject({ code: "TASK_UNKNOWN" });
    const nobody = createClient({ url: `http://127.0.0.1:${await freePort()}` });
    const absent = nobody.followLog("77", { stream: "both" });
    expect(await failureOf(absent.next())).toMatchObject({ code: "NODE_UNREACHABLE" });
  });
});

describe("failures", () => {
  test.each([".", ".."])("a task called %s is none, and not what lies above it", async (id) => {
    for (const act of [client.task(id), client.removeTask(id), client.cancelTask(id)]) {
      const { code, message } = await failureOf(act);
      expect([code, message]).toEqual(["COMMAND_INVALID", `"${id}" is not a valid name or id.`]);
    }
  });

  test("an error of the node keeps its code, sentence and details", async () => {
    const asking = await serveWith((_request, reply) => {
      reply.writeHead(409).end('{"error":"no.","code":"KEY_REUSED","details":{"key":"k"}}');
    });
    expect(await failureOf(asking.task("1"))).toMatchObject({
      code: "KEY_REUSED",
      message: "no.",
      details: { key: "k" },
    });
  });

  test.each([
    [404, "ROUTE_UNKNOWN"],
    [409, "TRANSITION_ILLEGAL"],
    [418, "FIELD_INVALID"],
    [503, "STORE_UNAVAILABLE"],
    [500, "INTERNAL"],
  ])("a code of a newer node with status %d is one of its kind", async (status, code) => {
    const asking = await serveWith((_request, reply) => {
      reply.writeHead(status).end('{"error":"new.","code":"FROM_THE_FUTURE"}');
    });
    expect(await failureOf(asking.task("1"))).toMatchObject({ code, message: "new." });
  });

  test("nobody there: the sentence of the contract", async () => {
    const url = `http://127.0.0.1:${await freePort()}`;
    expect(await failureOf(createClient({ url }).nodes())).toMatchObject({
      code: "NODE_UNREACHABLE",
      message: `cannot connect to ${url}. Start a node with \`blanket node\`, or choose another with -u or BLANKET_URL.`,
    });
  });

  test("something else there: it is said", async () => {
    const asking = await serveWith((_request, reply) => reply.end("<html>"));
    expect((await failureOf(asking.nodes())).message).toContain("is not a Blanket node");
    const other = await serveWith((_request, reply) => reply.writeHead(404).end("not found"));
    expect((await failureOf(other.nodes())).message).toContain("is not a Blanket node");
    const server = createSocketServer((socket) => socket.end("SSH-2.0-OpenSSH_9.9\r\n"));
    onTestFinished(() => void server.close());
    const ssh = createClient({ url: `http://127.0.0.1:${await listen(server)}` });
    expect((await failureOf(ssh.nodes())).message).toContain("is not a Blanket node");
  });

  test("an answer that breaks off is said", async () => {
    const asking = await serveWith((_request, reply) => {
      reply.writeHead(200, { "content-length": 100 });
      reply.write("[", () => reply.destroy());
    });
    expect((await failureOf(asking.nodes())).message).toContain("was lost");
  });

  test("many questions at once share some connections", async () => {
    const sockets = new Set<unknown>();
    const asking = await serveWith((request, reply) => {
      sockets.add(request.socket);
      reply.end(JSON.stringify(shownTask()));
    });
    await Promise.all(Array.from({ length: 500 }, () => asking.task("0e")));
    expect(sockets.size).toBeLessThanOrEqual(64);
  });

  test("only a task with a key is sent again by itself", async () => {
    const answers: number[] = [];
    const asking = await serveWith((_request, reply, count) => {
      answers.push(count);
      if (count % 2 === 1) reply.destroy();
      else reply.writeHead(201).end(JSON.stringify({ ...shownTask(), warnings: ["w"] }));
    });
    expect(await asking.submit({ type: "t", key: "k" })).toMatchObject({ warnings: ["w"] });
    expect(answers).toEqual([1, 2]);
    expect(await failureOf(asking.submit({ type: "t" }))).toMatchObject({
      code: "NODE_UNREACHABLE",
    });
    expect(answers).toEqual([1, 2, 3]);
  });

  test("what may have made a task is not to be asked again unseen", async () => {
    const asking = await serveWith((_request, reply) => void reply.destroy());
    const task = { type: "t" };
    const acts = [asking.submit(task), asking.submitAll([task]), asking.retryTask("0e")];
    for (const { message } of await Promise.all(acts.map((act) => failureOf(act)))) {
      expect(message).toBe(
        `the connection to ${asking.url} was lost; the node may have accepted the task, so check \`blanket ps\` before you try again.`,
      );
    }
    expect((await failureOf(asking.cancelTask("0e"))).message).toContain("was lost; try again");
  });

  test("null, as `ps --json` prints it, is no key", async () => {
    let asked = 0;
    const asking = await serveWith((_request, reply, count) => {
      asked = count;
      reply.destroy();
    });
    const printed = JSON.parse('{ "type": "t", "key": null }') as NewTask;
    await expect(asking.submitAll([printed])).rejects.toThrow("was lost");
    await expect(asking.submit(printed)).rejects.toThrow("was lost");
    expect(asked).toBe(2);
  });

  test("the token goes along", async () => {
    const server = createServer((request, reply) => {
      reply.end(JSON.stringify([request.headers.authorization]));
    });
    onTestFinished(() => void server.close());
    const url = `http://127.0.0.1:${await listen(server)}`;
    const asking = createClient({ url, token: "secret" });
    expect(await asking.nodes()).toEqual(["Bearer secret"]);
    asking.close();
  });
});

describe("addresses", () => {
  test.each([
    ["rabbit:8773", "http://rabbit:8773"],
    ["http://rabbit:8773/", "http://rabbit:8773"],
    ["https://example.org/blanket/", "https://example.org/blanket"],
    ["[::1]:1", "http://[::1]:1"],
  ])("%s is %s", (text, url) => {
    expect(parseBaseUrl(text)).toBe(url);
  });

  test.each(["", "ftp://rabbit", "http://", "http://rabbit/?a=1", "http://a b"])(
    "%j is refused",
    (text) => {
      expect(() => parseBaseUrl(text)).toThrow("is not a valid node address; use http://HOST:PORT");
    },
  );
});
