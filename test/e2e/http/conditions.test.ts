/** `If-Match`, `If-Range`, `Expect` and `X-Forwarded-Prefix`, against one real node. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { startTestNode, type TestNode } from "../../support/node.ts";
import { bashTask } from "../../support/tasks.ts";

let node: TestNode;
beforeAll(async () => {
  node = await startTestNode();
});
afterAll(() => node.dispose());

function send(method: string, path: string, headers: Record<string, string> = {}, body?: string) {
  return fetch(node.url + path, { method, headers, ...(body === undefined ? {} : { body }) });
}

const waiting = async () => (await node.submit(bashTask("true", { tags: ["nobody"] }))).id;

test("every change of a task needs a matching If-Match", async () => {
  const id = await waiting();
  const steps = [
    ["PUT", "/pause", 0, 200],
    ["PUT", "/resume", 1, 200],
    ["PUT", "/cancel", 2, 200],
    ["PUT", "/retry", 2, 201],
    ["DELETE", "", 2, 200],
  ] as const;
  for (const [method, action, revision, status] of steps) {
    const change = (tags: string) => send(method, `/task/${id}${action}`, { "if-match": tags });
    const before = await node.task(id);
    expect([action, (await change('"7"')).status]).toEqual([action, 412]);
    expect(await node.task(id)).toEqual(before);
    expect([action, (await change(`"7", "${revision}"`)).status]).toEqual([action, status]);
  }
});

test("a stale If-Match leaves a running task alone", async () => {
  const { id } = await node.submit(bashTask("exec sleep 600"));
  await node.reaches(id, "RUNNING");
  for (const request of [
    "DELETE ",
    "DELETE ?force=true",
    "PUT /cancel",
    "PUT /progress?progress=5",
  ]) {
    const [method = "", rest] = request.split(" ");
    expect((await send(method, `/task/${id}${rest}`, { "if-match": '"1"' })).status).toBe(412);
  }
  expect(await node.task(id)).toMatchObject({ state: "RUNNING", progress: 0 });
  expect((await send("DELETE", `/task/${id}`, { "if-match": "*" })).status).toBe(200);
});

test("of concurrent changes to one revision, exactly one applies", async () => {
  const id = await waiting();
  const change = (action: string) => send("PUT", `/task/${id}/${action}`, { "if-match": '"0"' });
  const responses = await Promise.all(["pause", "cancel", "pause"].map(change));
  expect(responses.filter(({ ok }) => ok)).toHaveLength(1);
});

async function resume(path: string, validator: string | null) {
  const response = await send("GET", path, { range: "bytes=2-", "if-range": validator ?? "" });
  return [response.status, await response.text()];
}

test("If-Range continues a result only while it is unchanged", async () => {
  const { id } = await node.submit(bashTask("printf abcd >out; printf %s $PWD"));
  await node.reaches(id, "SUCCESS");
  const path = `/results/${id}/out`;
  const { headers } = await send("HEAD", path);
  expect(await resume(path, headers.get("etag"))).toEqual([206, "cd"]);
  expect(await resume(path, headers.get("last-modified"))).toEqual([206, "cd"]);
  expect(await resume(path, `W/${headers.get("etag")}`)).toEqual([200, "abcd"]);
  expect(await resume(path, new Date(0).toUTCString())).toEqual([200, "abcd"]);
  writeFileSync(join(await (await send("GET", `/task/${id}/log/raw`)).text(), "out"), "wxyz");
  expect(await resume(path, headers.get("etag"))).toEqual([200, "wxyz"]);
  expect((await send("GET", path, { "if-match": headers.get("etag") ?? "" })).status).toBe(412);
});

test("an upload that is replaced by one of the same size gets a new ETag", async () => {
  const path = `/task/${await waiting()}/files/in`;
  await send("PUT", path, {}, "abcd");
  const etag = (await send("HEAD", path)).headers.get("etag") ?? "";
  expect(await resume(path, etag)).toEqual([206, "cd"]);
  expect((await send("PUT", path, { "if-match": etag }, "wxyz")).status).toBe(200);
  expect(await resume(path, etag)).toEqual([200, "wxyz"]);
});

/** Sends the body only after `100 Continue`, and returns each status. */
async function expecting(line: string, headers: string, body = "{}"): Promise<string[]> {
  const socket = connect(node.port, "127.0.0.1").setEncoding("latin1");
  const length = headers.includes("length") ? "" : `content-length: ${body.length}\r\n`;
  socket.write(`${line} HTTP/1.1\r\nhost: localhost\r\nexpect: 100-continue\r\n${length}`);
  socket.write(headers === "" ? "\r\n" : `${headers}\r\n\r\n`);
  const status = async () => String(await once(socket, "data")).slice(9, 12);
  const statuses = [await status()];
  if (statuses[0] === "100") {
    socket.write(body);
    statuses.push(await status());
  }
  socket.destroy();
  return statuses;
}

const form = "content-type: multipart/form-data; boundary=b";

test.each([
  ["POST /task/", "authorization: Bearer wrong", "401"],
  ["POST /task/", `x-forwarded-for: 192.0.2.1\r\n${form}`, "401"],
  ["POST /task/", "origin: http://other.example", "403"],
  ["POST /nothing", "", "404"],
  ["PATCH /task/ffffffff", "", "404"],
  ["PATCH /task/ffffffff", form, "404"],
  ["PUT /task/ffffffff/files/a", "", "404"],
  ["PUT /worker/nobody/pause", "", "404"],
  ["POST /task/", "content-length: 99000000", "413"],
  ["PUT /task/ID/files/a", "content-length: 99000000000000", "413"],
  ["PUT /results/ID/a?attempt=1", "content-length: 99000000000000", "413"],
  [`PUT /blob/${"0".repeat(64)}`, "content-length: 99000000000000", "413"],
])("%s with %j gets no 100 before its %s", async (line, headers, status) => {
  const id = line.includes("ID") ? await waiting() : "";
  expect(await expecting(line.replace("ID", id), headers)).toEqual([status]);
});

test("an acceptable request gets its 100", async () => {
  const task = '{"type": "echo_task"}';
  const parts = `--b\r\ncontent-disposition: form-data; name="data"\r\n\r\n${task}\r\n--b--\r\n`;
  expect(await expecting("POST /task/", "", task)).toEqual(["100", "201"]);
  expect(await expecting("POST /task/", form, parts)).toEqual(["100", "201"]);
  expect(await expecting(`PUT /task/${await waiting()}/files/a`, "")).toEqual(["100", "200"]);
});

test.each([
  ["/a/b/", "/a/b/task/"],
  ["", "/task/"],
  ["/", "/task/"],
  ["//other.example", "/task/"],
  ["/a>; rel=x", "/task/"],
])("with the prefix %j, links start with %s", async (prefix, start) => {
  const headers = { "x-forwarded-prefix": prefix };
  const made = await send("POST", "/task/", headers, '{"type": "echo_task", "tags": "nobody"}');
  expect(made.headers.get("location")).toMatch(new RegExp(`^${start}[0-9a-f-]{36}$`));
  expect((await send("GET", "/task/?limit=1", headers)).headers.get("link")).toContain(
    `<${start}?`,
  );
});
