/**
 * Goal: only a caller who may change a task can enter it, and each use is audited.
 * @module-tag smoke
 */
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";

import { expect, onTestFinished, test } from "vitest";

import { type Client, createClient } from "../../../src/client/client.ts";
import { makeCertificate } from "../../support/certificate.ts";
import { launcher } from "../../support/cli.ts";
import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { freePort, removeAll } from "../../support/node.ts";
import { readAll, usePair } from "./pair.ts";

const { pair, running, log, logs, exec } = usePair({
  vault: `secrets = ["PASSWORD"]\ncommand = "exec sleep 600"`,
  strict: `strict_environment = true\ncommand = "exec sleep 600"`,
});

async function tokenOf(options: Readonly<Record<string, unknown>>): Promise<string> {
  const answer = await pair.entry.request("POST", "/token/", options);
  const { token } = (await answer.json()) as { token: string };
  expect(token).toMatch(/^blanket/);
  return token;
}

async function holder(options: Readonly<Record<string, unknown>>): Promise<Client> {
  return createClient({ url: pair.entry.url, token: await tokenOf(options) });
}

/** The error codes of attach, exec, forward and signal. */
function refusals(client: Client, id: string) {
  const open = { command: "true", port: "web" };
  const streams = (["attach", "exec", "forward"] as const).map(async (verb) => {
    const { frames } = await client.openStream(verb, id, open);
    for await (const { kind } of frames) return kind;
    return "nothing";
  });
  const calls = [...streams, client.signal(id, "CONT")];
  return Promise.all(calls.map((call) => call.catch(({ code }: { code: string }) => code)));
}
const all = (code: string) => [code, code, code, code];

test("read tokens, restricted tokens and the task's own token are refused", async () => {
  const { id } = await running("echo ${BLANKET_TASK_TOKEN#blanket_}; exec sleep 600", {
    tty: true,
  });
  await logs(id, "\n");
  const callers = [
    await holder({ scope: "read" }),
    await holder({ scope: "submit", types: ["bash_task"] }),
    createClient({ url: pair.host.url, token: `blanket_${(await log(id)).trim()}` }),
  ];
  for (const caller of callers) {
    expect((await caller.task(id)).id).toBe(id);
    expect(await refusals(caller, id)).toEqual(all("SCOPE_EXCEEDED"));
  }
});

test.each(["vault", "strict"])("a task of the type %s needs admin", async (type) => {
  const { id } = await pair.entry.submit({ type, tags: ["node:otter"] });
  await pair.entry.reaches(id, "RUNNING");
  const submitter = await holder({ scope: "submit" });
  expect(await refusals(submitter, id)).toEqual(all("SCOPE_EXCEEDED"));
  expect((await exec(id, "true", await holder({ scope: "admin" }))).code).toBe(0);
  await pair.client.cancelTask(id);
  await pair.entry.reaches(id, "STOPPED");
  await expect(exec(id, "true", submitter)).rejects.toMatchObject({ code: "SCOPE_EXCEEDED" });
});

test("forward is refused before it prints an address, or waits for the task", async () => {
  const { id } = await running();
  const waiting = await pair.entry.submit({ type: "echo_task", tags: ["nowhere"] });
  const vault = await pair.entry.submit({ type: "vault", tags: ["node:otter"] });
  await pair.entry.reaches(vault.id, "RUNNING");
  for (const [task, options, cause] of [
    [id, { scope: "submit", user: "bob", own: true }, "belongs to"],
    [waiting.id, { scope: "read" }, "needs scope submit"],
    [vault.id, { scope: "submit" }, "needs scope admin"],
  ] as const) {
    const ended = await pair.cli.blanket(
      "forward",
      task,
      "8787",
      "--token",
      await tokenOf(options),
    );
    expect(ended).toMatchObject({ out: "", err: expect.stringContaining(cause) });
  }
  for (const task of [waiting, vault]) await pair.client.cancelTask(task.id);
  expect(await pair.cli.blanket("forward", waiting.id, "8787")).toMatchObject({ code: 5, out: "" });
});

test("each use is audited, and a stream ends when its token is revoked", async () => {
  const { id } = await running(undefined, { tty: true });
  const ann = await holder({ scope: "submit", name: "ann" });
  await refusals(ann, id);
  const lines = [
    ...["attach", "exec", "forward"].map((verb) => `GET /task/${id}/${verb}".*"status":101`),
    `POST /task/${id}/signal".*"status":200`,
  ];
  for (const line of lines) {
    const pattern = new RegExp(`"kind":"audit","who":"ann",.*"what":"${line}`, "g");
    expect(await eventually(line, () => pair.entry.output().match(pattern) ?? false)).toHaveLength(
      1,
    );
  }
  const link = await ann.openStream("attach", id, {});
  await pair.client.removeAccessToken("ann");
  await expect(readAll(link)).rejects.toMatchObject({ code: "TOKEN_INVALID" });
});

async function send(path: string, headers: Readonly<Record<string, string>>, body?: string) {
  const method = body === undefined ? "GET" : "POST";
  const sent = request(pair.entry.url + path, { method, headers, agent: false }).end(body);
  const [answer] = (await Promise.race([once(sent, "response"), once(sent, "upgrade")])) as [
    IncomingMessage,
  ];
  const fields = answer.statusCode === 101 ? {} : ((await json(answer)) as object);
  answer.socket?.destroy();
  return { status: answer.statusCode, ...fields };
}

test("an upgrade from another origin or to another host is refused", async () => {
  const path = `/task/${(await running()).id}/exec`;
  const upgrade = {
    connection: "Upgrade",
    upgrade: "websocket",
    "sec-websocket-version": "13",
    "sec-websocket-key": Buffer.alloc(16).toString("base64"),
  };
  expect(await send(path, { ...upgrade, origin: pair.entry.url })).toEqual({ status: 101 });
  for (const origin of ["http://other.example", "null"])
    expect(await send(path, { ...upgrade, origin })).toMatchObject({ code: "ORIGIN_FOREIGN" });
  const host = "other.example";
  expect(await send(path, { ...upgrade, host })).toMatchObject({ code: "HOST_FOREIGN" });
  expect(await send(path, {})).toMatchObject({ code: "BODY_MALFORMED" });
});

test("a POST with `Upgrade: h2c` keeps its body", async () => {
  const headers = { connection: "Upgrade, HTTP2-Settings", upgrade: "h2c", "http2-settings": "" };
  const body = JSON.stringify({ type: "echo_task", name: "kept" });
  expect(await send("/task/", headers, body)).toMatchObject({ status: 201, name: "kept" });
});

test("allow_exec = false works on either node, and --read-only on the first", async () => {
  const program = ["env", "BLANKET_ALLOW_EXEC=false", launcher];
  let closed = await joinTestCluster(pair.entry, { name: "badger", program });
  onTestFinished(() => closed.dispose());
  const inside = await running(undefined, { tags: ["node:badger"], tty: true });
  const outside = await running(undefined, { tty: true });
  const client = createClient({ url: closed.url });
  expect(await refusals(pair.client, inside.id)).toEqual(all("STREAM_REFUSED"));
  expect(await refusals(client, outside.id)).toEqual(all("STREAM_REFUSED"));
  expect(await pair.cli.blanket("forward", inside.id, "8787")).toMatchObject({ code: 5, out: "" });
  await closed.kill("SIGKILL");
  closed = await closed.restart(["--read-only"], [launcher]);
  expect(await refusals(client, outside.id)).toEqual(all("API_READ_ONLY"));
});

test("a stream works over TLS for a client that has the CA", async () => {
  const { certificate, key, pem } = makeCertificate(pair.directory);
  const [port, data] = [await freePort(), join(pair.directory, "tls")];
  const tls = ["--tls-cert", certificate, "--tls-key", key];
  const { child } = pair.cli.start(["node", "--http", `127.0.0.1:${port}`, "--data", data, ...tls]);
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await removeAll(data);
  });
  const url = `https://127.0.0.1:${port}`;
  const client = createClient({ url, ca: pem });
  const { task } = await eventually("it serves", () => client.submit({ type: "echo_task" }));
  const { id } = task;
  await eventually("the task ends", async () => (await client.task(id)).state === "SUCCESS");
  const args = ["exec", id, "-u", url, "--ca", certificate];
  expect(await pair.cli.output(...args, "--", "echo safe")).toBe("safe\n");
  await expect(exec(id, "true", createClient({ url }))).rejects.toMatchObject({
    message: expect.stringContaining("--ca"),
  });
});

test("only the owner's exec gets a sealed environment, while the task runs and after", async () => {
  const { id } = await running(undefined, { cwd: pair.directory, sealedEnvironment: { KEY: "k" } });
  const other = await holder({ scope: "admin", user: "eve" });
  const seen = () =>
    Promise.all([pair.client, other].map(async (by) => (await exec(id, "echo $KEY", by)).out));
  expect(await seen()).toEqual(["k\n", "\n"]);
  await pair.client.cancelTask(id);
  await pair.entry.reaches(id, "STOPPED");
  expect(await seen()).toEqual(["k\n", "\n"]);
});

test("a caller with tighter limits does not get the credential of a running task", async () => {
  const high = await holder({ scope: "submit", maxPriority: 5 });
  const low = await holder({ scope: "submit", maxPriority: 0 });
  const environment = { DEFAULT_COMMAND: "exec sleep 600" };
  const { task } = await high.submit({ type: "bash_task", environment });
  onTestFinished(async () => {
    await pair.client.cancelTask(task.id);
  });
  await pair.entry.reaches(task.id, "RUNNING");
  const print = 'echo "${BLANKET_SUBMITTER_TOKEN:0:18}"';
  expect((await exec(task.id, print, high)).out).toMatch(/^blanket_submitter_/);
  expect((await exec(task.id, print, low)).out).toMatch(/^blanket_task_/);
});
