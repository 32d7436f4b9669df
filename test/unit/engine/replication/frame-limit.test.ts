/**
 * Goal: what outgrows a frame between nodes stops nothing, and is not taken for silence.
 * Method: whole engines in virtual time, whose network refuses frames over the limit.
 */
import { expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import type { TaskRecord } from "../../../../src/core/record/record.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("a task with attempts too large for a frame is told without them, and holds up no newcomer", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { rabbit, otter } = cluster.machines;
  const { id } = await cluster.submit("rabbit", 0);
  await cluster.reaches("rabbit", id, "SUCCESS");
  const record = rabbit.disk().get("task", id) as TaskRecord;
  rabbit.killDaemon();
  otter.killDaemon();
  const started = { ...record.started[1], typeEnvironment: { LARGE: "x".repeat(140_000) } };
  const value = { ...record, started: { 1: started } } as TaskRecord;
  rabbit.disk().apply([{ kind: "put", table: "task", key: record.id, value }]);
  otter.disk().apply([{ kind: "delete", table: "task", key: record.id }]);
  await cluster.start("rabbit", "otter");
  const told = await cluster.until("otter has the task on disk", async () =>
    otter.disk().get("task", id),
  );
  expect(told).toEqual({ ...record, started: {} });
  await cluster.pass(60_000);
  const nodes = await cluster.ask("rabbit", (control) => control.nodes());
  const { lag = Infinity } = nodes.find(({ name }) => name === "otter") ?? {};
  expect(lag, "what differs is known from a whole comparison").toBeLessThan(10);
});

it("a long listing is cut, and workers come in as many answers as it takes", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: { tags: ["able"] } });
  const { id } = await cluster.submit("rabbit", 0, { tags: ["able"] });
  await cluster.reaches("rabbit", id, "SUCCESS");
  const files = cluster.machines.otter.files();
  for (let n = 0; n < 4_000; n += 1) files.write(id as TaskId, `a-file-with-the-number-${n}`, "");
  const found = await cluster.ask("rabbit", (control) => control.result(id, ""));
  if (found.kind !== "directory") throw new Error("it is a directory");
  expect(found.isCut).toBe(true);
  expect(found.entries.length).toBeGreaterThan(1_000);

  files.write(id as TaskId, `odd/${"x".repeat(200_000)}`, "");
  const odd = cluster.ask("rabbit", (control) => control.result(id, "odd"));
  await expect(odd).rejects.toThrow("is too large to forward");

  const add = () => cluster.ask("rabbit", (control) => control.addWorkers([], 1_000, "otter"));
  const added = await add();
  expect(new Set(added.map((worker) => worker.id)).size).toBe(1_000);
  const all = await cluster.ask("rabbit", (control) => control.workers());
  expect(all).toHaveLength(1_002);
});

it("a node with many different workers is not taken for dead", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  for (let n = 0; n < 40; n += 1) {
    const tags = Array.from({ length: 64 }, (_, index) => `${n}-${index}-`.padEnd(128, "x"));
    await cluster.ask("otter", (control) => control.addWorkers(tags, 1));
  }
  cluster.machines.otter.killDaemon();
  await cluster.sees("rabbit", "otter", "dead");
  await cluster.start("otter");
  await cluster.sees("rabbit", "otter", "alive");
  const { id } = await cluster.submit("rabbit", 0, { tags: ["39-0-".padEnd(128, "x")] });
  expect((await cluster.reaches("rabbit", id, "SUCCESS")).node).toBe("otter");
});

it("keys are decided about again, however much was left half accepted", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {}, hare: {} });
  const { machines, weather } = cluster;
  await cluster.pass(60_000);
  const { voters } = await cluster.submit("rabbit", 0, { key: "first" });
  expect(voters).toHaveLength(3);
  const [lost, ...left] = voters as (keyof typeof machines)[];
  const [other] = left;
  if (lost === undefined || other === undefined) throw new Error("it has three voters");
  for (const voter of left) weather.slow(voter, lost, 300);
  const environment = { LARGE: "x".repeat(40_000) };
  for (const key of ["a", "b", "c", "d", "e"]) {
    const submission = { type: "plain", environment, tags: [], files: [], key };
    void machines[lost].ask((control) => control.submit(submission, "test"));
  }
  await cluster.until("the others have accepted all", async () => {
    const votes = machines[other].disk().rows("register");
    const accepted = votes.filter(([, vote]) => vote.accepted !== undefined).map(([key]) => key);
    const drafts = machines[other].disk().rows("draft");
    return drafts.filter(([id]) => accepted.includes(`${id}/0`)).length === 5;
  });
  machines[lost].killDaemon();
  await cluster.pass(120_000);
  const { id } = await cluster.submit(other, 0, { key: "next" });
  expect((await cluster.reaches(other, id, "SUCCESS")).voters).not.toContain(lost);
});
