/**
 * Goal: `forward` searches the machine's processes only when a port's listeners have changed.
 * Method: a real process that listens on request. Only a search needs the task's first pid.
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";

import { expect, onTestFinished, test } from "vitest";

import { createProcSockets } from "../../../src/adapters/sockets-proc/sockets-proc.ts";
import type { TaskId } from "../../../src/core/ids.ts";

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
