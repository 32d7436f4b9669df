/**
 * Goal: `forward` reaches only the task's servers, and searches the machine's processes only when a
 * port's listeners have changed.
 * Method: a real process that listens on request. Only a search needs the task's first pid.
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { networkInterfaces } from "node:os";

import { expect, onTestFinished, test } from "vitest";

import { createProcSockets } from "../../../src/adapters/sockets-proc/sockets-proc.ts";
import type { TaskId } from "../../../src/core/ids.ts";
import type { TaskPort } from "../../../src/ports/sockets.ts";

const script = `const server = net.createServer((socket) => socket.destroy());
process.on("message", (port) => port < 0
  ? server.close(() => process.send(0))
  : server.listen(port, "127.0.0.1", () => process.send(server.address().port)));`;

test.each([false, true])("one search for each listener (published: %s)", async (isPublished) => {
  const id = randomUUID() as TaskId;
  const env = { BLANKET_TASK_ID: id };
  const child = spawn(process.execPath, ["-e", script], { env, stdio: ["ignore", 1, 2, "ipc"] });
  onTestFinished(() => void child.kill());
  const tell = async (port: number) => child.send(port) && (await once(child, "message"))[0];
  const port = await tell(0);
  let searches = 0;
  const target = {
    id,
    port,
    isPublished,
    get pid() {
      searches += 1;
      return Number(child.pid);
    },
  };
  const sockets = createProcSockets();
  async function connects(): Promise<boolean> {
    const stop = new AbortController();
    return (await sockets.connect(target, stop.signal).finally(() => stop.abort())) !== undefined;
  }
  expect([...(await Promise.all([connects(), connects()])), searches]).toEqual([true, true, 1]);
  await expect(sockets.connect(target, AbortSignal.abort())).rejects.toMatchObject({
    code: "STREAM_REFUSED",
    message: expect.stringContaining("ABORT_ERR"),
  });
  await tell(-1);
  expect([await connects(), searches]).toEqual([false, 1]);
  await tell(port);
  expect([await connects(), searches]).toEqual([true, 2]);
});

const greeter = `net.createServer((socket) => socket.end(String(process.pid)))
  .listen({ host: process.argv[1], port: +process.argv[2] }, function () {
    console.log(this.address().port, process.pid);
  });`;

/** Starts a server through a shell line, in which "$@" stands for it, as a task's first process. */
async function startServer(host: string, { port = 0, line = 'exec "$@"' } = {}) {
  const id = randomUUID() as TaskId;
  const args = ["-c", line, "sh", process.execPath, "-e", greeter, host, String(port)];
  const child = spawn("sh", args, { env: { BLANKET_TASK_ID: id }, detached: true });
  onTestFinished(() => void process.kill(-Number(child.pid), "SIGKILL"));
  const [bound, pid] = String((await once(child.stdout, "data"))[0])
    .trim()
    .split(" ");
  return { pid, target: { id, pid: Number(child.pid), port: Number(bound), isPublished: false } };
}

/** The pid of the server that answers. */
async function answerOf(target: TaskPort): Promise<string | undefined> {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const link = await createProcSockets().connect(target, stop.signal);
  for await (const frame of link?.frames ?? [])
    if (frame.kind === "data") return Buffer.from(frame.bytes).toString();
  return undefined;
}

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((each) => each?.address === "::1");

// kubernetes/kubernetes#99850.
test("a server is reached on any address", { tags: "smoke" }, async () => {
  const ipv6 = hasIpv6 ? ["::1", "::", "::ffff:127.0.0.1"] : [];
  for (const host of ["0.0.0.0", "127.0.0.2", ...ipv6]) {
    const { pid, target } = await startServer(host);
    expect(await answerOf(target), host).toBe(pid);
  }
});

test("two tasks with one port on two addresses each get their own", { tags: "smoke" }, async () => {
  const one = await startServer("127.0.0.1");
  const two = await startServer("127.0.0.2", { port: one.target.port });
  expect([await answerOf(one.target), await answerOf(two.target)]).toEqual([one.pid, two.pid]);
  expect(await answerOf({ ...one.target, id: randomUUID() as TaskId, pid: 0 })).toBeUndefined();
});

test("an unmarked orphan counts, and a nested task does not", { tags: "smoke" }, async () => {
  const orphan = await startServer("127.0.0.1", { line: '(env -i "$@" &); read line' });
  expect(await answerOf(orphan.target)).toBe(orphan.pid);
  const nested = await startServer("127.0.0.1", { line: 'BLANKET_TASK_ID=other "$@"; exit' });
  expect(await answerOf(nested.target)).toBeUndefined();
});
