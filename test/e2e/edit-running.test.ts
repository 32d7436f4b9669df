/**
 * Goal: `blanket edit` changes the timeout of a running task through any node.
 * Method: two real nodes. A task with the old timeout starts later, so its end shows that the old
 * deadline has passed.
 *
 * @module-tag smoke
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { timeOutSoon } from "../support/time-out.ts";

let rabbit: TestNode;
let otter: TestNode;

beforeAll(async () => {
  rabbit = await startTestNode({ args: ["-n", "3"], environment: { BLANKET_NAME: "rabbit" } });
  otter = await joinTestCluster(rabbit, { name: "otter", args: ["-n", "0"] });
});

afterAll(() => Promise.all([rabbit.dispose(), otter.dispose()]));

const edit = (...args: readonly string[]) => createCli(otter.url).blanket("edit", ...args);

/** Returns the id once both nodes show the task as running. */
async function start(command: string, fields: Record<string, unknown> = {}): Promise<string> {
  const { id } = await rabbit.submit(bashTask(command, fields));
  await otter.reaches(id, "RUNNING");
  return id;
}

test("other fields are refused, and a shorter timeout stops the task", async () => {
  const id = await start("exec sleep 600");
  const refused = await edit(id, "--name", "other", "--priority", "3");
  expect(refused.code).not.toBe(0);
  expect(refused.err).toContain("name, labels or timeout");
  const passed = await edit(id, "--timeout", "1ms");
  expect(passed.code).not.toBe(0);
  expect(passed.err).toContain(`blanket cancel ${id.slice(0, 8)}`);
  expect(await edit(id, "--name", "short", "--timeout", "1h")).toMatchObject({ code: 0 });
  await timeOutSoon(otter, id);
  const ended = await otter.reaches(id, "TIMEDOUT");
  expect(ended).toMatchObject({ name: "short", priority: 0, revision: 2, attempt: 1 });
});

test("the task of an external worker refuses a timeout, but takes a name", async () => {
  const tags = ["unix", "bash", "outside"];
  const registered = await rabbit.request("POST", "/worker/", { tags, external: true });
  const [worker] = [await registered.json()].flat() as [{ id: string }];
  const { id } = await rabbit.submit(bashTask("true", { tags }));
  expect((await rabbit.request("POST", `/task/claim/${worker.id}?wait=30s`)).status).toBe(200);
  await otter.reaches(id, "CLAIMED", "RUNNING");
  const refused = await edit(id, "--timeout", "1h");
  expect(refused.code).not.toBe(0);
  expect(refused.err).toMatch(/timeout of .* cannot change while it runs.*external worker/);
  expect((await otter.request("PATCH", `/task/${id}`, { name: "outside" })).status).toBe(200);
  await rabbit.request("DELETE", `/worker/${worker.id}`);
});

test("a longer timeout saves a task, also across a restart of its daemon", async () => {
  const gate = join(await tempDirectory(), "gate");
  const command = `until [ -e '${gate}' ]; do sleep 0.1; done`;
  // On a busy machine the timeout may come before the edit.
  const id = await eventually(
    "a task gets a longer timeout",
    async () => {
      const started = await start(command, { timeout: 4 });
      const { ok } = await otter.request("PATCH", `/task/${started}`, { timeout: 600 });
      return ok && started;
    },
    60_000,
  );
  const witness = await rabbit.submit(bashTask(command, { timeout: 4 }));
  await rabbit.reaches(witness.id, "RUNNING", "TIMEDOUT");
  await rabbit.kill("SIGKILL");
  rabbit = await rabbit.restart();
  await rabbit.reaches(witness.id, "TIMEDOUT");
  writeFileSync(gate, "");
  const ended = await rabbit.reaches(id, "SUCCESS", "TIMEDOUT");
  expect(ended).toMatchObject({ state: "SUCCESS", timeout: 600, attempt: 1, node: "rabbit" });
});
