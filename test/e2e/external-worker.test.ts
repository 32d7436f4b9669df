/**
 * Goal: the worker of docs/examples runs tasks of a node as the node would, through a restart of
 * its daemon, too.
 * Method: that very file, run by python3 beside a node without slots of its own.
 *
 * @module-tag smoke
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterAll, beforeAll, expect, test } from "vitest";

import type { WorkerView } from "../../src/core/worker.ts";
import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";
import { tempDirectory } from "../support/temp-directory.ts";

needs("python3");

const example = fileURLToPath(new URL("../../docs/examples/worker.py", import.meta.url));

let node: TestNode;
let worker: ChildProcess;

beforeAll(async () => {
  node = await startTestNode({ args: ["-n", "0", "--name", "rabbit"] });
  worker = spawn("python3", [example, node.url, "unix,bash"], { stdio: "ignore" });
});

afterAll(async () => {
  const ended = once(worker, "exit");
  worker.kill();
  await ended;
  await node.dispose();
});

const textOf = async (path: string) => (await node.request("GET", path)).text();

test("a task with a file runs, and its log and results are there", async () => {
  const form = new FormData();
  form.set("data", JSON.stringify(bashTask('cat in/a.txt; echo "$FROGS" > out.txt; exit 3', five)));
  form.set("in/a.txt", new Blob(["seven\n"]), "a.txt");
  const answer = await fetch(`${node.url}/task/`, { method: "POST", body: form });
  const { id } = (await answer.json()) as { id: string };
  const end = await node.reaches(id, "ERROR");
  expect(end).toMatchObject({ exitCode: 3, attempt: 1, workerId: "rabbit-external-1" });
  expect(await textOf(`/task/${id}/log/tail`)).toBe("seven\n");
  expect(await textOf(`/results/${id}/out.txt`)).toBe("5\n");
});

test("a task with a directory runs", async () => {
  const directory = await tempDirectory();
  writeFileSync(join(directory, "hello.sh"), "#!/bin/sh\necho hello\n", { mode: 0o755 });
  const args = ["run", "--follow", "-f", `${directory}:src`, "--", "src/hello.sh"];
  expect(await createCli(node.url).blanket(...args)).toMatchObject({ code: 0, out: "hello\n" });
});

test("a task that prints nothing has lost no log", async () => {
  const { id } = await node.submit(bashTask("true"));
  await node.reaches(id, "SUCCESS");
  expect(await textOf(`/task/${id}/log/losses`)).toBe("[]");
});

const five = { environment: { FROGS: 5 } };

test("a task that is cancelled ends, and the next one runs", async () => {
  const { id } = await node.submit(bashTask("exec sleep 600"));
  await node.reaches(id, "RUNNING");
  const cancelled = await node.request("PUT", `/task/${id}/cancel`);
  expect(await cancelled.json()).toMatchObject({ state: "STOPPED", exitCode: 137 });
  const next = await node.submit(bashTask("true"));
  await node.reaches(next.id, "SUCCESS");
});

test("a task goes on while the daemon is killed and comes back, and runs once", async () => {
  const gate = join(await tempDirectory(), "gate");
  const command = `echo begun; until [ -e ${gate} ]; do sleep 0.05; done; echo done`;
  const { id } = await node.submit(bashTask(command));
  await eventually(
    "it has begun",
    async () => (await textOf(`/task/${id}/log/tail`)) === "begun\n",
  );
  await node.reaches(id, "RUNNING");
  await node.kill("SIGKILL");
  node = await node.restart();
  writeFileSync(gate, "");
  expect(await node.reaches(id, "SUCCESS")).toMatchObject({ attempt: 1 });
  expect(await textOf(`/task/${id}/log/tail`)).toBe("begun\ndone\n");
  await eventually("it has registered anew", async () => {
    const workers = (await (await node.request("GET", "/worker/")).json()) as WorkerView[];
    return workers.some(({ kind }) => kind === "external");
  });
});
