/**
 * Goal: every node shows the usage of ended attempts, and measures running ones on demand.
 * Method: whole engines in virtual time, whose commands use one core and 1 MB.
 */
import { expect, test } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

async function start() {
  const cluster = await startVirtualCluster({
    rabbit: { tags: ["rabbit"] },
    otter: { tags: ["otter"], slots: 2, capacity: { amounts: { gpus: 1 }, gpus: ["3"] } },
    badger: {},
  });
  async function run(node: string): Promise<TaskId> {
    const { id } = await cluster.submit("rabbit", 600_000, { tags: [node] });
    await cluster.reaches("rabbit", id, "RUNNING");
    return id as TaskId;
  }
  const usage = (...ids: TaskId[]) => cluster.ask("rabbit", (control) => control.usage(ids));
  return { ...cluster, run, usage };
}

test("each attempt keeps its usage, and the task shows the last", async () => {
  const { submit, reaches } = await start();
  const environment = environmentOf(2_000, [1, 0], false);
  const submitted = await submit("rabbit", 0, { environment, retries: 1, tags: ["otter"] });
  expect(submitted.usage).toBeNull();
  const used = { cpuMs: expect.closeTo(2_000, -2), memoryBytesPeak: 1_000_000 };
  expect(await reaches("rabbit", submitted.id, "SUCCESS")).toMatchObject({
    usage: used,
    attempts: [{ usage: used }, { usage: used }],
  });
});

test("a node measures its own tasks and asks for those of others", async () => {
  const { run, usage, pass, submit, ask } = await start();
  const ids = [await run("rabbit"), await run("otter"), await run("otter")];
  const waiting = (await submit("rabbit", 1, { tags: ["gpu"] })).id as TaskId;
  const live = { attempt: 1, cpus: expect.closeTo(1, 1), memoryBytes: 1_000_000 };
  const expected = { tasks: ids.map((id) => ({ id, ...live })), missingNodes: [] };
  // The first sample, a shared one, a recent one and a stale one.
  for (const pauseMs of [0, 0, 2_000, 60_000]) {
    await pass(pauseMs);
    expect(await usage(...ids, ...ids, waiting)).toMatchObject(expected);
  }
  const seenBy = (type: string) => ask("rabbit", (api) => api.restrictedTo([type]).usage(ids));
  expect(await seenBy("plain")).toMatchObject(expected);
  expect(await seenBy("other")).toEqual({ tasks: [], missingNodes: [] });
});

test("another node reports the cards of its tasks", async () => {
  const { submit, reaches, usage } = await start();
  const { id } = await submit("rabbit", 600_000, { tags: ["otter"], resources: { gpus: 1 } });
  await reaches("rabbit", id, "RUNNING");
  expect((await usage(id as TaskId)).gpus).toEqual([{ task: id, attempt: 1, id: "3" }]);
});

test("an owner that is down is named, and the other tasks are measured", async () => {
  const cluster = await start();
  const { run, usage, machines } = cluster;
  const [here, there] = [await run("rabbit"), await run("otter")];
  const expected = { tasks: [{ id: here }], missingNodes: ["otter"] };
  machines.otter.killDaemon();
  expect(await usage(here, there)).toMatchObject(expected);
});
