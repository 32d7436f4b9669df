/**
 * Goal: a submission whose key can't be decided about is said to be held each time that it comes,
 * and whoever gives it up has it run no more.
 * Method: three whole engines in virtual time, of which two are away.
 */
import { beforeEach, expect, it } from "vitest";

import type { Submission } from "../../../../src/core/spec/submission.ts";
import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

const others = ["otter", "badger"] as const;
const fields: Submission = { type: "plain", environment: {}, tags: [], files: [], key: "weekly" };

let cluster: VirtualCluster<"rabbit" | "otter" | "badger">;

beforeEach(async () => {
  cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  for (const other of others) cluster.machines[other].killDaemon();
});

function submit(submission: Submission) {
  return cluster.ask("rabbit", (control) => control.submit(submission, "test"));
}

async function isGone(id: string): Promise<void> {
  await cluster.start(...others);
  await cluster.pass(10_000);
  await expect(cluster.ask("rabbit", (control) => control.find(id))).rejects.toMatchObject({
    code: "TASK_UNKNOWN",
  });
}

it("a repeated one is held as the first one was, not found", async () => {
  const held = { created: true, task: { state: "HELD" } };
  const first = await submit(fields);
  expect(first).toMatchObject(held);
  expect(await submit(fields)).toMatchObject({ ...held, task: { id: first.task.id } });
});

it("one with other fields is not told whose the key is", async () => {
  await submit(fields);
  await expect(submit({ ...fields, environment: { DAY: "2" } })).rejects.toMatchObject({
    code: "TASK_UNDECIDED",
  });
});

it("a forced cancel gives it up", async () => {
  const { id } = (await submit(fields)).task;
  await expect(cluster.ask("rabbit", (control) => control.cancel(id))).rejects.toThrow(/--force/);
  const given = await cluster.ask("rabbit", (control) => control.cancel(id, true));
  expect(given).toMatchObject({ id, state: "LOST", reason: "given up by an operator" });
  await isGone(id);
});

it("a forced retry runs in its place, not beside it", async () => {
  const { id } = (await submit(fields)).task;
  const next = await cluster.ask("rabbit", (control) => control.retry(id, "test", true));
  expect(next).toMatchObject({ retryOf: id, key: null });
  await cluster.reaches("rabbit", next.id, "SUCCESS");
  await isGone(id);
});

it("one that can't be made anew stays as it is", async () => {
  const content = ReadableStream.from([Buffer.from("a,b")]);
  const blob = await cluster.ask("rabbit", (control) => control.upload(content));
  const { id } = (await submit({ ...fields, files: [{ path: "data.csv", ...blob }] })).task;
  cluster.machines.rabbit.files().loseBlobs();
  const retried = cluster.ask("rabbit", (control) => control.retry(id, "test", true));
  await expect(retried).rejects.toMatchObject({ code: "NODE_AWAY" });
  expect(await cluster.ask("rabbit", (control) => control.find(id))).toMatchObject({
    state: "HELD",
  });
});

it("it is known all the while it becomes its task", async () => {
  const { id } = (await submit(fields)).task;
  cluster.machines.rabbit.disk().slowness = 20;
  await cluster.start(...others);
  const find = () => cluster.ask("rabbit", (control) => control.find(id));
  while ((await find()).state === "HELD") await cluster.pass(5);
  expect(await cluster.reaches("rabbit", id, "SUCCESS")).toMatchObject({ id });
});

it("a held submission is not listed before it is on disk", async () => {
  const { rabbit } = cluster.machines;
  Object.assign(rabbit.disk(), { syncMs: () => 1_000 });
  const submitted = rabbit.ask((control) => control.submit({ ...fields, key: "daily" }, "test"));
  const page = { limit: 10, offset: 0, newestFirst: true };
  const { id } = await cluster.until("it is listed", async () => {
    const tasks = await cluster.ask("rabbit", (control) => control.list({}, page));
    return tasks.find(({ key }) => key === "daily");
  });
  expect(rabbit.disk().get("pending", id)).toBeDefined();
  expect((await submitted).task.state).toBe("HELD");
});

it("a repeat is still shown as held if a forced cancel follows it at once", async () => {
  const { rabbit, otter } = cluster.machines;
  const { id } = (await submit(fields)).task;
  await cluster.start("otter");
  await cluster.sees("rabbit", "otter", "alive");
  // The next try to decide the key now hangs, and both requests line up behind it.
  otter.freezeDaemon();
  await cluster.pass(2_100);
  const repeat = rabbit.ask((control) => control.submit(fields, "test"));
  await cluster.pass(10);
  await cluster.ask("rabbit", (control) => control.cancel(id, true));
  expect((await repeat).task.state).toBe("HELD");
});
