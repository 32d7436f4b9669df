/**
 * Goal: a task with an uploaded file runs wherever it may, also while the node that took it is
 * away.
 * Method: whole engines in virtual time. The node that takes the tasks can't run them itself, and
 * is gone before another one may begin.
 */
import { describe, expect, it, vi } from "vitest";

import type { Submission } from "../../../../src/core/spec/submission.ts";
import type { Voice } from "../../../sim/network/voice.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

const aMinuteMs = 60_000;
const able = { tags: ["able"] };

/** Hands in a task with a file that only able nodes may run, a minute from now. */
async function submitWithFile<Name extends string>(
  cluster: VirtualCluster<Name>,
  to: Name,
  fields: Partial<Submission> = {},
) {
  const content = new TextEncoder().encode("a,b\n");
  const blob = await cluster.ask(to, (control) => control.upload(ReadableStream.from([content])));
  const files = [{ path: "data.csv", ...blob }];
  const notBefore = cluster.machines[to].clock.now() + aMinuteMs;
  return cluster.submit(to, 0, { files, notBefore, ...able, ...fields });
}

describe("the files of a task go to those who decide about it", () => {
  it("when a key makes it", async () => {
    const cluster = await startVirtualCluster({ rabbit: {}, otter: able, badger: {} });
    await cluster.pass(aMinuteMs);
    const { id, voters } = await submitWithFile(cluster, "rabbit", { key: "monday" });
    expect(voters).toHaveLength(3);
    cluster.machines.rabbit.killDaemon();
    expect(await cluster.reaches("otter", id, "SUCCESS")).toMatchObject({ node: "otter" });
  });

  it("when it gets three voters after it had one", async () => {
    const cluster = await startVirtualCluster({ rabbit: {}, otter: able, badger: {} });
    cluster.machines.badger.killDaemon();
    await cluster.sees("rabbit", "badger", "dead");
    const { id, voters } = await submitWithFile(cluster, "rabbit");
    expect(voters).toEqual(["rabbit"]);
    await cluster.start("badger");
    await cluster.until("it has three voters", async () => {
      const task = await cluster.ask("otter", (control) => control.find(id));
      return task.voters.length === 3;
    });
    cluster.machines.rabbit.killDaemon();
    expect(await cluster.reaches("otter", id, "SUCCESS")).toMatchObject({ node: "otter" });
  });

  it("when the only node that does stops", async () => {
    const cluster = await startVirtualCluster({ rabbit: {}, otter: able });
    const { id, voters } = await submitWithFile(cluster, "rabbit");
    expect(voters).toEqual(["rabbit"]);
    cluster.machines.rabbit.stopDaemon(false);
    expect(await cluster.reaches("otter", id, "SUCCESS")).toMatchObject({ node: "otter" });
  });
});

describe("a task whose file is nowhere but on a node that is away", () => {
  async function begin() {
    const cluster = await startVirtualCluster({ rabbit: {}, otter: able, badger: {} });
    const { machines } = cluster;
    const { id } = await submitWithFile(cluster, "rabbit");
    await cluster.pass(1_000);
    machines.otter.files().loseBlobs();
    machines.badger.files().loseBlobs();
    machines.rabbit.killDaemon();
    await cluster.pass(3 * aMinuteMs);
    return { cluster, id };
  }

  it("waits for that node, and is not claimed all the time", async () => {
    const { cluster, id } = await begin();
    const { attempt, reason } = await cluster.ask("otter", (control) => control.find(id));
    expect(reason).toBe("waiting for its files, which rabbit may have");
    expect(attempt).toBeGreaterThan(1);
    expect(attempt).toBeLessThan(12);
    await cluster.start("rabbit");
    expect(await cluster.reaches("otter", id, "SUCCESS")).toMatchObject({ node: "otter" });
  });

  it("ends as ERROR once that node is removed for good", async () => {
    const { cluster, id } = await begin();
    await cluster.ask("otter", (control) => control.removeNode("rabbit"));
    expect(await cluster.reaches("otter", id, "ERROR")).toMatchObject({
      reason: expect.stringContaining("is not here"),
    });
  });
});

it("a task is made anew only where its file can be had", async () => {
  const cluster = await startVirtualCluster({ rabbit: able, otter: {} });
  const { id } = await submitWithFile(cluster, "rabbit");
  await cluster.reaches("otter", id, "SUCCESS");
  cluster.machines.rabbit.killDaemon();
  await cluster.sees("otter", "rabbit", "dead");
  const retry = () => cluster.ask("otter", (control) => control.retry(id, "test"));
  await expect(retry()).rejects.toMatchObject({ code: "NODE_AWAY" });
  await cluster.start("rabbit");
  await cluster.sees("otter", "rabbit", "alive");
  expect(await retry()).toMatchObject({ retryOf: id });
  expect(cluster.machines.otter.files().blobs()).toHaveLength(1);
});

it("a submission whose files take long holds up no other one that waits for its key", async () => {
  let areVotesLost = true;
  const voice: Voice = (message) => {
    const kind = message.kind === "question" ? message.question.kind : undefined;
    return kind === "hold" || (kind === "register" && areVotesLost) ? undefined : message;
  };
  const cluster = await startVirtualCluster({ rabbit: {}, otter: { voice } });
  await submitWithFile(cluster, "otter", { key: "large" });
  const { id, state } = await cluster.submit("otter", 0, { key: "small" });
  expect(state).toBe("HELD");
  areVotesLost = false;
  await cluster.pass(10_000);
  expect((await cluster.ask("otter", (control) => control.find(id))).state).toBe("SUCCESS");
});

it("a lost request to copy files is repeated within seconds", async () => {
  let requests = 0;
  const voice: Voice = (message) => {
    const isHold = message.kind === "question" && message.question.kind === "hold";
    return isHold && ++requests <= 2 ? undefined : message;
  };
  const cluster = await startVirtualCluster({ rabbit: { voice }, otter: {}, badger: {} });
  const { clock } = cluster.machines.rabbit;
  const startedAt = clock.now();
  const { voters } = await submitWithFile(cluster, "rabbit");
  expect(voters).toHaveLength(3);
  expect(clock.now() - startedAt).toBeLessThan(5_000);
});

it("a slow copy is made once, although its request is repeated", async () => {
  const repeated = Promise.withResolvers<void>();
  let requests = 0;
  const voice: Voice = (message) => {
    const isHold = message.kind === "question" && message.question.kind === "hold";
    if (isHold && ++requests === 6) repeated.resolve();
    return message;
  };
  const late = { isLate: true };
  const cluster = await startVirtualCluster({ rabbit: { voice }, otter: late, badger: late });
  const copies = [cluster.machines.otter.files(), cluster.machines.badger.files()].map((files) => {
    const storeBlob = files.storeBlob.bind(files);
    return vi.spyOn(files, "storeBlob").mockImplementation(async (...given) => {
      await repeated.promise;
      return storeBlob(...given);
    });
  });
  await cluster.start("otter", "badger");
  await cluster.pass(10_000);
  const { voters } = await submitWithFile(cluster, "rabbit");
  expect(voters).toHaveLength(3);
  for (const copy of copies) expect(copy).toHaveBeenCalledOnce();
});

describe("an edit that is still copying its files", () => {
  async function start(fields) {
    const copy = { isStalled: true };
    const voice: Voice = (message) => {
      const isHold = message.kind === "question" && message.question.kind === "hold";
      return isHold && copy.isStalled ? undefined : message;
    };
    const cluster = await startGroupCluster(trio, { voice });
    const task = await cluster.job("job", { tags: ["nowhere"], ...fields });
    await cluster.pass(1_000);
    const [{ id }] = task.group ? await cluster.members(task) : [task];
    const files = [await cluster.upload("data.csv", "frogs")];
    const edit = cluster.machines.rabbit.ask((control) => control.edit(id, { files }));
    edit.catch(() => undefined);
    await cluster.pass(1_000);
    const startedAt = cluster.machines.rabbit.clock.now();
    const elapsedMs = () => cluster.machines.rabbit.clock.now() - startedAt;
    return { ...cluster, copy, task, edit, elapsedMs };
  }

  it("does not delay a pause, and keeps it", async () => {
    const { at, copy, task, edit, elapsedMs } = await start({});
    expect((await at((control) => control.pause(task.id))).state).toBe("PAUSED");
    expect(elapsedMs()).toBeLessThan(1_000);
    copy.isStalled = false;
    expect(await at(() => edit)).toMatchObject({ state: "PAUSED", files: [{ path: "data.csv" }] });
  });

  it("does not delay the cancellation of its task's group", async () => {
    const { at, copy, task, edit, elapsedMs } = await start(range(2));
    expect((await at((control) => control.cancel(task.id))).state).toBe("STOPPED");
    expect(elapsedMs()).toBeLessThan(1_000);
    copy.isStalled = false;
    await expect(at(() => edit)).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
  });
});
