/**
 * Goal: commands that use a stored context survive the loss of their node.
 * Method: three real nodes. The first is killed, or its connection is cut at a chosen request.
 *
 * @module-tag smoke
 */
import { randomBytes } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { request as forward } from "node:http";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { createClient } from "../../src/client/client.ts";
import { limits } from "../../src/core/limits.ts";
import { createCli } from "../support/cli.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import type { TestNode } from "../support/node.ts";
import { serveWith } from "../support/odd-server.ts";
import { tempDirectory } from "../support/temp-directory.ts";

let rabbit: TestNode, otter: TestNode, badger: TestNode;
beforeAll(async () => {
  const args = ["--slots", "8"];
  [rabbit, otter, badger] = await startTestCluster([
    { name: "rabbit", args },
    { name: "otter", args },
    { name: "badger" },
  ]);
});
afterAll(() => Promise.all([rabbit, otter, badger].map((node) => node.dispose())));

/** Rabbit's address, which stops working at the first request that starts with `last`. */
async function failingAt(last: string, what: "loses it" | "loses the answer") {
  let isCut = false;
  const { url } = await serveWith((request, reply) => {
    const { method, url: path } = request;
    const { host: _host, ...headers } = request.headers;
    if (isCut) return void reply.destroy();
    if (path === "/version") return void reply.end("{}");
    const isLast = (isCut = `${method} ${path}`.startsWith(last));
    if (isLast && what === "loses it") return void reply.destroy();
    // Blobs are dropped, as if they were on the disk of a dead node.
    if (method === "PUT") return void request.resume().on("end", () => reply.end("{}"));
    const sent = forward(rabbit.url + path, { method, headers }, (answer) => {
      if (isLast) answer.resume().on("end", () => reply.destroy());
      else answer.pipe(reply.writeHead(answer.statusCode ?? 0, answer.headers));
    });
    request.pipe(sent.on("error", () => reply.destroy()));
  });
  return { url: `${url},${otter.url}`, isCut: () => isCut };
}

test("a list whose answer is lost makes each task once", async () => {
  const { url, isCut } = await failingAt("POST /task/", "loses the answer");
  const client = createClient({ url });
  onTestFinished(client.close);
  const task = { type: "echo_task", labels: { sent: "twice" } };
  const outcomes = await client.submitAll([
    { ...task, name: "first" },
    { ...task, after: ["first"] },
  ]);
  expect(outcomes).toMatchObject([{ created: true }, { created: true }]);
  expect([isCut(), await client.countTasks({ label: ["sent=twice"] })]).toEqual([true, 2]);
});

test.each([
  ["POST /task/", 100],
  ["PUT /blob/", limits.largeBytes],
])("an upload survives a loss at %s", async (last, size) => {
  const { url, isCut } = await failingAt(last, "loses it");
  const path = join(await tempDirectory(), "input");
  writeFileSync(path, randomBytes(size));
  const ended = await createCli(url).blanket("run", "--follow", "-f", path, "--", "wc -c <input");
  expect([isCut(), ended.code, ended.out], ended.err).toEqual([true, 0, `${size}\n`]);
});

test("commands end with the right output and exit code although their node is killed", async () => {
  const directory = await tempDirectory();
  const [file, go] = [join(directory, "contexts.json"), join(directory, "go")];
  const end = join(directory, "end");
  function start(...args: string[]) {
    const started = createCli("").start(args, { BLANKET_CONTEXTS_FILE: file });
    onTestFinished(() => void started.child.kill());
    return started;
  }
  function login(token: string) {
    const { child, ended } = start("login", `${rabbit.url},${badger.url}`, "--name", "lab");
    child.stdin?.end(token);
    return ended;
  }
  expect([(await login("guessed")).code, existsSync(file)]).toEqual([5, false]);
  const made = await createCli(rabbit.url).blanket(
    "token",
    "create",
    "--scope=admin",
    "--name=ada",
  );
  expect(await login("")).toMatchObject({
    code: 0,
    err: expect.stringContaining("no token was stored"),
  });
  expect(await login(made.out)).toMatchObject({ code: 0, err: "" });
  expect(await login("")).toMatchObject({ code: 2, err: expect.stringContaining("has a token") });

  const script = `printf before; until [ -e ${go} ]; do sleep 0.1; done; printf ' after'; exit 7`;
  const run = (node: string, ...flags: string[]) =>
    start("run", "-t", `node:${node}`, "--exit-code", ...flags, "--", script);
  const events = start("events", "--json", "-t", "task:ended,task:created");
  const follow = run("otter", "--follow");
  const group = run("otter", "--follow", "--array", "1-2");
  const own = run("rabbit", "--follow");
  const wait = start(
    "run",
    "-t",
    "node:otter",
    "--exit-code",
    "--wait",
    "--tty",
    "-q",
    "--",
    script.replace("exit", `until [ -e ${end} ]; do sleep 0.1; done; exit`),
  );
  await eventually("it is submitted", () => wait.out() !== "", 60_000);
  const id = wait.out().trim();
  const attach = start("attach", id);
  await eventually(
    "all are halfway",
    () => [follow, group, own, attach].every(({ out }) => out().includes("before")),
    60_000,
  );
  await rabbit.kill("SIGKILL");
  writeFileSync(go, "");

  expect(await follow.ended).toMatchObject({ code: 7, out: "before after" });
  await eventually("it is attached again", () => attach.out().includes("after"));
  writeFileSync(end, "");
  expect(await attach.ended).toMatchObject({ code: 7, out: "before after" });
  expect(await group.ended).toMatchObject({ code: 1, out: "before after".repeat(2) });
  expect(await wait.ended).toMatchObject({ code: 7 });
  await eventually("its end is an event", () => events.out().includes(`ended","id":"${id}`));
  expect(JSON.parse((await start("whoami", "--json").ended).out)).toMatchObject({
    name: "ada",
    owner: "ada",
    node: "badger",
    context: "lab",
  });
  expect((await start("ps", "-a", "-q").ended).out).toContain(id);
  expect(await start("run", "--follow", "--", "echo new").ended).toMatchObject({
    code: 0,
    out: "new\n",
  });

  rabbit = await rabbit.restart([]);
  const ended = await own.ended;
  expect(ended, ended.err).toMatchObject({ code: 7, out: "before after" });
});
