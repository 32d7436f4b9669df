/**
 * Goal: what has ended leaves when its time is over and not before, on all nodes alike, and keeps
 * nothing in memory that nobody asks for.
 * Method: whole engines in virtual time. Clocks are set days ahead, as time would pass.
 */
import { expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { weekly } from "../../../support/retention.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const daysMs = 8 * 24 * 3_600_000;
/** Nodes look for what is over once a minute. */
const roundMs = 61_000;

function start() {
  return startVirtualCluster({ rabbit: weekly, otter: weekly, badger: weekly });
}

it("one clock that is ahead takes nothing from anybody", async () => {
  const { machines, ...cluster } = await start();
  const { id } = await cluster.submit("rabbit", 10);
  await cluster.reaches("badger", id, "SUCCESS");
  machines.badger.clock.set(daysMs);
  await cluster.pass(2 * roundMs);
  for (const name of ["rabbit", "otter", "badger"] as const) {
    const task = await cluster.ask(name, (control) => control.find(id));
    expect(task).toMatchObject({ state: "SUCCESS" });
  }
});

it("a key makes another task once the first has left, also for a node that was away", async () => {
  const { machines, ...cluster } = await start();
  const { id } = await cluster.submit("rabbit", 10, { key: "weekly" });
  for (const name of ["rabbit", "otter", "badger"] as const) {
    await cluster.reaches(name, id, "SUCCESS");
  }
  machines.badger.killDaemon();
  for (const { clock } of Object.values(machines)) clock.set(daysMs);
  await cluster.pass(2 * roundMs);
  const next = await cluster.submit("rabbit", 10_000, { key: "weekly" });
  expect(next.id).toBe(id);
  await cluster.reaches("otter", id, "RUNNING");
  await cluster.start("badger");
  for (const name of ["badger", "rabbit"] as const) {
    const last = await cluster.until(`${name} shows how the second one ended`, async () => {
      const task = await cluster.ask(name, (control) => control.find(id));
      return task.createdAt === next.createdAt && task.state !== "RUNNING" && task;
    });
    expect(last.state).toBe("SUCCESS");
    expect((last.finishedTs ?? 0) - last.createdTs).toBeGreaterThanOrEqual(10);
  }
});

it("what a key makes while the task before is being collected stays, with its files", async () => {
  const { machines, ...cluster } = await startVirtualCluster({
    rabbit: weekly,
    otter: weekly,
    badger: { ...weekly, tags: ["large"] },
  });
  const first = await cluster.submit("rabbit", 10, { tags: ["large"] });
  await cluster.reaches("badger", first.id, "SUCCESS");
  const { id } = await cluster.submit("rabbit", 10, { tags: ["large"], key: "weekly" });
  for (const name of ["rabbit", "otter", "badger"] as const) {
    await cluster.reaches(name, id, "SUCCESS");
  }
  const files = machines.badger.files();
  const { remove } = files;
  const held = Promise.withResolvers<void>();
  files.remove = async (removed) => {
    if (removed === first.id) await held.promise;
    await remove(removed);
  };
  for (const { clock } of Object.values(machines)) clock.set(daysMs);
  await cluster.pass(2 * roundMs);
  const next = await cluster.submit("rabbit", 20_000, { tags: ["large"], key: "weekly" });
  expect(next.id).toBe(id);
  await cluster.pass(5_000);
  held.resolve();
  const running = await cluster.reaches("badger", id, "RUNNING");
  expect(running.createdAt).toBe(next.createdAt);
  await cluster.pass(5_000);
  expect(files.has(id as TaskId)).toBe(true);
  expect(await cluster.reaches("badger", id, "SUCCESS")).toMatchObject({ attempt: 1 });
});

it("votes on tasks that have ended are on disk alone", async () => {
  const { machines, ...cluster } = await start();
  const before = machines.otter.metrics().gaugeValue("tasks_voted_on") ?? 0;
  for (let count = 0; count < 20; count += 1) await cluster.submit("rabbit", 10);
  await cluster.pass(5_000);
  for (const { metrics } of Object.values(machines)) {
    expect(metrics().gaugeValue("tasks_voted_on")).toBeLessThanOrEqual(before);
  }
});

it("deletes a draft that was stored after its task had arrived", async () => {
  const { machines, ...cluster } = await startVirtualCluster({ rabbit: weekly });
  const { id } = await cluster.submit("rabbit", 10, { key: "weekly" });
  await cluster.reaches("rabbit", id, "SUCCESS");
  const disk = machines.rabbit.disk();
  machines.rabbit.killDaemon();
  disk.apply([{ kind: "put", table: "draft", key: id, value: disk.get("task", id) }]);
  await cluster.start("rabbit");
  machines.rabbit.clock.set(daysMs);
  await cluster.pass(2 * roundMs);
  expect([disk.get("task", id), disk.get("draft", id)]).toEqual([undefined, undefined]);
});
