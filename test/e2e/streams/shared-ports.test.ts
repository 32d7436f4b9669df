/**
 * Goal: `forward` follows a schedule, and colleagues reach a shared port and nothing else.
 * Method: a real HTTP server on one node, and clients that call the other.
 */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, expect, onTestFinished, test } from "vitest";

import { type Client, createClient } from "../../../src/client/client.ts";
import { eventually } from "../../support/eventually.ts";
import { readAll, usePair } from "./pair.ts";

const { pair, running, logs } = usePair({
  vault: `secrets = ["PASSWORD"]\nports = ["web:shared", "debug"]\ncommand = "exec sleep 600"`,
});

const server = `for (const port of [process.env.PORT_WEB, process.env.PORT_ADMIN].filter(Boolean))
  require("http")
    .createServer((_request, response) => response.end(process.env.BLANKET_TASK_ID))
    .listen(port, "127.0.0.1", () => console.log("up"));`;
let serve: string;
beforeAll(() => {
  writeFileSync(join(pair.directory, "server.cjs"), server);
  serve = `exec '${process.execPath}' '${pair.directory}/server.cjs'`;
});

const refused = { code: "SCOPE_EXCEEDED" };
const colleague = { scope: "submit", user: "bo", own: true };

async function tokenOf(options: Readonly<Record<string, unknown>>): Promise<string> {
  const answer = await pair.entry.request("POST", "/token/", options);
  return ((await answer.json()) as { token: string }).token;
}

async function holder(options: Readonly<Record<string, unknown>>, url = pair.entry.url) {
  return createClient({ url, token: await tokenOf(options) });
}

async function get(client: Client, id: string, port: string): Promise<string> {
  const link = await client.openStream("forward", id, { port });
  await link.send({ kind: "data", bytes: Buffer.from("GET / HTTP/1.0\r\n\r\n") });
  await link.send({ kind: "end" });
  return (await readAll(link)).out;
}

/** Returns a function that waits for the end of an idle connection. */
async function hold(client: Client, id: string) {
  const link = await client.openStream("forward", id, { port: "web" });
  const frames = link.frames[Symbol.asyncIterator]();
  expect((await frames.next()).value).toMatchObject({ kind: "ready" });
  return () => frames.next();
}

async function editSchedule(...args: readonly string[]): Promise<void> {
  expect(await pair.cli.blanket("schedule", "edit", ...args)).toMatchObject({ code: 0 });
}

function startForward(...args: readonly string[]) {
  const { child, out, ended } = pair.cli.start(["forward", ...args]);
  onTestFinished(() => void child.kill("SIGKILL"));
  let err = "";
  child.stderr?.on("data", (text: string) => (err += text));
  return {
    ended,
    url: () => eventually("it listens", () => /http:\S+/.exec(out())?.[0]),
    says: (text: string) => eventually(`it says ${text}`, () => err.includes(text)),
  };
}

const text = async (url: string) => (await fetch(url, { headers: { connection: "close" } })).text();

test("a colleague reaches the shared port through either node, and nothing else", async () => {
  const { id } = await running(serve, { ports: ["web:shared", "admin"], tty: true });
  await logs(id, "up");
  const { addresses, requires } = await pair.client.task(id);
  expect(requires).toContain("shared-ports");
  expect(await pair.cli.output("show", id)).toContain(`${addresses["web"]} (shared`);
  const numbers = Object.values(addresses).map((address) => address.replace(/.*:/, ""));
  for (const { url } of [pair.entry, pair.host]) {
    const bo = await holder(colleague, url);
    expect(await get(bo, id, "web")).toContain(id);
    for (const port of ["admin", "other", ...numbers])
      await expect(get(bo, id, port)).rejects.toMatchObject(refused);
    const probe = await bo.openStream("forward", id, { port: "web", probe: "admin" });
    await expect(readAll(probe)).rejects.toMatchObject(refused);
    for (const verb of ["exec", "attach"] as const)
      await expect(bo.openStream(verb, id, { command: "true" })).rejects.toMatchObject(refused);
    await expect(bo.signal(id, "CONT")).rejects.toMatchObject(refused);
  }
  for (const options of [{ scope: "read" }, { scope: "submit", types: ["bash_task"] }])
    await expect(get(await holder(options), id, "web")).rejects.toMatchObject(refused);
});

test("closing the port or revoking the token ends a connection, but not the owner's", async () => {
  const { id } = await running(serve, { ports: ["web"] });
  await logs(id, "up");
  const bo = await holder(colleague);
  await expect(get(bo, id, "web")).rejects.toMatchObject(refused);
  await expect(pair.client.editTask(id, { ports: ["other:shared"] })).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
  });
  await pair.cli.output("edit", id, "--expose", "web:shared");
  const ofBo = await eventually("it is shared", () => hold(bo, id));
  const onHost = await hold(await holder(colleague, pair.host.url), id);
  const ofCy = await hold(await holder({ ...colleague, user: "cy", name: "cy" }), id);
  expect(pair.entry.output()).toMatch(
    new RegExp(`"who":"cy",.*"what":"GET /task/${id}/forward".*"status":101`),
  );
  await pair.client.removeAccessToken("cy");
  await expect(ofCy()).rejects.toMatchObject({ code: "TOKEN_INVALID" });
  await pair.cli.output("edit", id, "--expose", "web");
  const closed = { ...refused, message: expect.stringContaining("no longer shares its port web") };
  await expect(ofBo()).rejects.toMatchObject(closed);
  await expect(onHost()).rejects.toMatchObject(closed);
  await expect(get(bo, id, "web")).rejects.toMatchObject({
    ...refused,
    message: expect.stringContaining("shares no port"),
  });
  expect(await get(pair.client, id, "web")).toContain(id);
});

test("a type with secrets shares only the ports that its file shares", async () => {
  const submitter = await holder({ scope: "submit" });
  const invalid = { code: "FIELD_INVALID" };
  for (const port of ["debug:shared", "web=5678:shared"])
    await expect(submitter.submit({ type: "vault", ports: [port] })).rejects.toMatchObject(invalid);
  const { id } = await pair.entry.submit({ type: "vault", tags: ["node:otter"] });
  onTestFinished(async () => {
    await pair.client.cancelTask(id);
  });
  await pair.entry.reaches(id, "RUNNING");
  const ports = ["web:shared", "debug:shared"];
  await expect(submitter.editTask(id, { ports })).rejects.toMatchObject(invalid);
  // Nothing listens there.
  await expect(get(submitter, id, "web")).rejects.toMatchObject({ code: "STREAM_REFUSED" });
  await expect(get(submitter, id, "debug")).rejects.toMatchObject(refused);
});

test("a colleague follows a schedule by its name, and a connection waits for the next run", async () => {
  const gate = join(pair.directory, "gate");
  const command = `until [ -e '${gate}' ]; do sleep 0.05; done; ${serve}`;
  const add = ["add", "api", "@always", "--tags", "node:otter", "--expose", "web:shared"];
  await pair.cli.output("schedule", ...add, "--", command);
  const token = await tokenOf(colleague);
  const forward = startForward("api", "--token", token);
  const url = await forward.url();
  await forward.says("waiting for api to listen");
  const early = text(url);
  writeFileSync(gate, "");
  const first = await early;
  // The example in docs/schedules.md.
  const call = `blanket forward api $PORT_API >&2 &
    curl -s --retry 9 --retry-connrefused 127.0.0.1:$PORT_API/; kill $!`;
  const run = ["run", "--token", token, "--expose", "api", "--follow", "--", call];
  expect(await pair.cli.blanket(...run)).toMatchObject({ code: 0, out: first });

  rmSync(gate);
  await editSchedule("api", "--tags", "node:rabbit");
  await pair.client.cancelTask(first);
  await pair.entry.reaches(first, "STOPPED");
  const between = text(url);
  await forward.says("following api");
  writeFileSync(gate, "");
  const second = await between;
  expect(await pair.client.task(second)).toMatchObject({ schedule: "api", node: "rabbit" });

  const owners = startForward("api");
  await owners.url();
  const end = await hold(createClient({ url: pair.host.url, token }), second);
  await editSchedule("api", "--expose", "web");
  await expect(end()).rejects.toMatchObject(refused);
  expect((await pair.client.task(second)).ports).toEqual(["web"]);

  await pair.cli.blanket("schedule", "pause", "api");
  await pair.client.cancelTask(second);
  await owners.says("is paused");
  await expect(text(await owners.url())).rejects.toThrow("fetch failed");
  expect(await pair.cli.blanket("forward", "api")).toMatchObject({
    code: 5,
    err: expect.stringContaining("schedule resume api"),
  });
  await pair.cli.output("schedule", "rm", "api");
  expect(await owners.ended).toMatchObject({ code: 4, err: expect.stringContaining("removed") });
});

test("removing a schedule does not reopen a port that it has closed", async () => {
  await pair.cli.output("schedule", "add", "old", "@always", "--expose", "web:shared", "--", serve);
  const { id } = await eventually(
    "it runs",
    async () => (await pair.client.tasks({ schedule: "old", states: ["RUNNING"] }))[0],
  );
  onTestFinished(async () => {
    await pair.client.cancelTask(id);
  });
  await editSchedule("old", "--expose", "web");
  await pair.client.removeSchedule("old");
  await expect(get(await holder(colleague), id, "web")).rejects.toMatchObject(refused);
});
