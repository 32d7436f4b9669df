/**
 * Goal: a program outside of the node runs tasks like a worker of it: each attempt is begun once at
 * most, whoever falls silent or is restarted, and nobody speaks for an attempt that is over.
 * Method: a whole engine on doubles, in which only external workers have the tag gpu.
 */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import type { Control } from "../../../../src/ports/control/control.ts";
import type { Assignment } from "../../../../src/ports/control/external-workers.ts";
import { diskFull, endFaults, setFault } from "../../../doubles/faulty-level.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

const leaseMs = 60_000;
const refused = { code: "TRANSITION_ILLEGAL" };
const timeIsUp = AbortSignal.abort();

let world: EngineWorld;
let control: Control;
let worker: string;

beforeEach(async () => {
  world = await createEngineWorld({ slots: 1 });
  ({ control } = world.engine);
  worker = await register();
});

afterEach(async () => {
  endFaults();
  await world.dispose();
});

async function register(): Promise<string> {
  const [added] = await control.addExternalWorkers(["gpu"], 1, leaseMs);
  return added?.id ?? "";
}

async function restart(): Promise<void> {
  world = await world.restart();
  ({ control } = world.engine);
}

/** Lets everything happen that needs no time. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 20; turn += 1) await world.clock.run(0);
}

async function claim(): Promise<Assignment> {
  const assignment = await control.claimTask(worker, timeIsUp);
  if (assignment === undefined) throw new Error("there is no task");
  return assignment;
}

/** A task that the worker works on. */
async function running(type = "gpu", tags: readonly string[] = []): Promise<TaskId> {
  const { id } = await world.submit({ type, tags });
  const { task } = await claim();
  expect(task.id).toBe(id);
  expect(await control.runTask(id, 1)).toMatchObject({ state: "RUNNING", workerId: worker });
  return id as TaskId;
}

describe("an external worker", () => {
  it("has hidden values masked in its log and its note, also after a restart", async () => {
    const key = "hf_0123456789abcdef";
    const { id } = await world.submit({ type: "gpu", environment: { HF_TOKEN: key } });
    expect((await claim()).environment["HF_TOKEN"]).toBe(key);
    await control.runTask(id, 1);
    const send = (text: string) => control.addToLog(id, 1, "stdout", Buffer.from(text));
    await send(`${key}\n`);
    await restart();
    await send(key.slice(0, 9));
    await send(`${key.slice(9)} h`);
    const { reason } = await control.finishTask(id, 1, { exitCode: 1, note: `bad ${key}` });
    expect(reason).toBe("bad ***");
    expect(await control.logTail(id, ["stdout"], 9)).toMatch(/^\*{3}\n\*{3} h\n?$/);
  });

  it("provides a result and outputs by uploading them", async () => {
    const { id } = await world.submit({ type: "gpu", outputs: ["missing"] });
    const path = (await claim()).environment["BLANKET_OUTPUT"] ?? "";
    await control.runTask(id, 1);
    await control.addResult(id, 1, path, ReadableStream.from([new TextEncoder().encode("A=1")]));
    expect(await control.finishTask(id, 1, { exitCode: 0 })).toMatchObject({
      state: "ERROR",
      reason: expect.stringContaining('"missing"'),
      result: { A: "1" },
    });
  });

  it("is given a task when it asks, begins it, and says how it ended", async () => {
    const { id } = await world.submit({ type: "gpu", environment: { SECRET: "x", PATH: "/own" } });
    expect(await world.find(id)).toMatchObject({ state: "WAITING" });
    const { task, argv, environment, lease } = await claim();
    expect(task).toMatchObject({ id, state: "CLAIMED", attempt: 1, defaultEnv: { SECRET: "***" } });
    expect([argv, lease]).toEqual([["bash", "-c", "true"], 60]);
    expect(environment).toMatchObject({ SECRET: "x", PATH: "/own", BLANKET_TASK_ID: id });
    await control.runTask(id, 1);
    const end = await control.finishTask(id, 1, { exitCode: 3, note: "no paper" });
    expect(end).toMatchObject({ state: "ERROR", exitCode: 3, reason: "no paper" });
    expect(world.runner.launched).toEqual([]);
  });

  it("has nothing of the node's own environment", async () => {
    await world.submit({ type: "gpu" });
    expect((await claim()).environment).not.toHaveProperty("PATH");
  });

  it("waits for a task until its time is up", async () => {
    const time = new AbortController();
    const waiting = control.claimTask(worker, time.signal);
    const { id } = await world.submit({ type: "gpu" });
    expect((await waiting)?.task.id).toBe(id);
    await control.runTask(id, 1);
    await control.finishTask(id, 1, { exitCode: 0 });
    const again = control.claimTask(worker, time.signal);
    time.abort();
    expect(await again).toBeUndefined();
    expect((await world.submit({ type: "gpu" })).state).toBe("WAITING");
  });

  it("gets tasks only by asking, one at a time, and is free after each", async () => {
    const id = await running();
    const next = await world.submit({ type: "gpu" });
    await expect(control.claimTask(worker, timeIsUp)).rejects.toMatchObject(refused);
    await control.finishTask(id, 1, { exitCode: 0 });
    expect((await claim()).task.id).toBe(next.id);
  });

  it("is given again what it never began: the answer may have been lost", async () => {
    const { id } = await world.submit({ type: "gpu" });
    const same = { id, attempt: 1 };
    expect([(await claim()).task, (await claim()).task]).toMatchObject([same, same]);
    await expect(control.finishTask(id, 1, { exitCode: 0 })).rejects.toMatchObject(refused);
  });

  it("goes on with what it has begun, though its node has an older record of the task", async () => {
    const { id } = await world.submit({ type: "gpu" });
    const older = await world.store.get("task", id);
    if (older === undefined) throw new Error("it is not stored");
    await claim();
    await control.runTask(id, 1);
    world.kill();
    await world.store.write([{ kind: "put", table: "task", key: id, value: older }]);
    await restart();
    await settle();
    expect(await world.find(id)).toMatchObject({ state: "RUNNING", attempt: 1, workerId: worker });
    expect(await control.finishTask(id, 1, { exitCode: 0 })).toMatchObject({ state: "SUCCESS" });
  });

  it("that asks twice at once is answered once", async () => {
    const first = control.claimTask(worker, new AbortController().signal);
    const second = control.claimTask(worker, new AbortController().signal);
    expect(await first).toBeUndefined();
    await world.submit({ type: "gpu" });
    expect(await second).toBeDefined();
  });

  it("is no worker of the node, and the other way round", async () => {
    await expect(control.claimTask("rabbit-1", timeIsUp)).rejects.toMatchObject(refused);
    await expect(control.claimTask("hare", timeIsUp)).rejects.toMatchObject({
      code: "WORKER_UNKNOWN",
    });
    const { id } = await world.submit({});
    await expect(control.finishTask(id, 1, { exitCode: 0 })).rejects.toThrow(/rabbit-1 on rabbit/);
  });

  it("may say the end twice, and nothing else about what is over", async () => {
    const id = await running();
    for (const exitCode of [0, 0]) {
      expect(await control.finishTask(id, 1, { exitCode })).toMatchObject({ state: "SUCCESS" });
    }
    await expect(control.runTask(id, 1)).rejects.toThrow(/SUCCESS/);
    await expect(control.finishTask(id, 2, { exitCode: 0 })).rejects.toMatchObject(refused);
  });

  it("adds to the log and to the results of its task, and to no other", async () => {
    const id = await running();
    const bytes = new TextEncoder().encode("half\n");
    await control.addToLog(id, 1, "stdout", bytes);
    await control.addToLog(id, 1, "stdout", bytes);
    expect(await control.logTail(id, ["stdout"], 9)).toBe("half\nhalf\n");
    async function* chunks() {
      yield bytes;
    }
    await control.addResult(id, 1, "out/a.txt", chunks());
    expect(await control.result(id, "out/a.txt")).toMatchObject({ kind: "file", sizeBytes: 5 });
    await control.finishTask(id, 1, {});
    expect(await world.find(id)).toMatchObject({ state: "ERROR", exitCode: null });
    await expect(control.addToLog(id, 1, "stdout", bytes)).rejects.toMatchObject(refused);
    await expect(control.addResult(id, 1, "b", chunks())).rejects.toMatchObject(refused);
  });
});

describe("an external worker that falls silent", () => {
  it("before it has begun is gone, and its task runs elsewhere", async () => {
    const { id } = await world.submit({ type: "gpu" });
    await claim();
    await world.clock.run(leaseMs + 2_000);
    expect(await control.workers()).toMatchObject([{ kind: "node" }]);
    await expect(control.runTask(id, 1)).rejects.toMatchObject(refused);
    worker = await register();
    expect((await claim()).task).toMatchObject({ id, attempt: 2 });
  });

  it.each([
    ["gpu", "LOST", 1],
    ["forget", "SKIPPED", 1],
  ] as const)("loses its task: %s is %s", async (type, state, attempt) => {
    const id = await running(type, ["gpu"]);
    await world.clock.run(leaseMs + 1);
    expect(await world.reaches(id, state)).toMatchObject({ attempt });
    await expect(control.runTask(id, 1)).rejects.toMatchObject(refused);
  });

  it.each(["gpu", "forget"])("says all the same how its task %s ended, once", async (type) => {
    const id = await running(type, ["gpu"]);
    await world.clock.run(leaseMs + 1);
    expect((await world.find(id)).finishedTs).toBeGreaterThan(0);
    await restart();
    const told = { exitCode: 0, note: "the cable was out" };
    const end = { state: "SUCCESS", exitCode: 0, reason: told.note, attempt: 1 };
    expect(await control.finishTask(id, 1, told)).toMatchObject(end);
    expect(await control.finishTask(id, 1, { exitCode: 3 })).toMatchObject(end);
    await restart();
    expect(await world.find(id)).toMatchObject(end);
  });

  it("says nothing for tasks that others have lost", async () => {
    const { id } = await world.submit({});
    await world.reaches(id, "RUNNING");
    world.runner.end(id, { cause: "lost" });
    await world.reaches(id, "LOST");
    await expect(control.finishTask(id, 1, { exitCode: 0 })).rejects.toMatchObject(refused);
  });

  it("loses its task to another one where it is safe to run again", async () => {
    const id = await running("again", ["gpu"]);
    await world.clock.run(leaseMs + 5_000);
    worker = await register();
    expect((await claim()).task).toMatchObject({ id, attempt: 2 });
    await control.runTask(id, 2);
    await expect(control.progress(id, 50, null, 1)).rejects.toThrow(new RegExp(`${worker}.*2`));
    await control.progress(id, 50, null, 2);
  });

  it("is there as long as it calls, by whatever call", async () => {
    const id = await running();
    const calls = [
      () => control.runTask(id, 1),
      () => control.progress(id, 5, null, 1),
      () => control.addToLog(id, 1, "stderr", new Uint8Array()),
    ];
    for (const call of calls) {
      await world.clock.run(leaseMs - 1);
      await call();
    }
    await world.clock.run(leaseMs - 1);
    await control.finishTask(id, 1, { exitCode: 0 });
    expect(await control.worker(worker)).toMatchObject({ state: "idle" });
  });
});

describe("a task of an external worker that is to end", () => {
  it("ends at once where it was not begun", async () => {
    const { id } = await world.submit({ type: "gpu" });
    await claim();
    expect(await control.cancel(id)).toMatchObject({ state: "STOPPED" });
    await expect(control.runTask(id, 1)).rejects.toMatchObject(refused);
  });

  it("ends when its worker, which hears of it at its next call, says so", async () => {
    const id = await running();
    const cancelled = control.cancel(id);
    await settle();
    await expect(control.runTask(id, 1)).rejects.toThrow(/was cancelled/);
    await control.addToLog(id, 1, "stdout", new Uint8Array());
    await control.finishTask(id, 1, { exitCode: 143 });
    expect(await cancelled).toMatchObject({ state: "STOPPED", exitCode: 143 });
  });

  it("is lost where its worker says nothing", async () => {
    const id = await running();
    const cancelled = control.cancel(id);
    await settle();
    await world.clock.run(leaseMs + 10_001);
    expect(await cancelled).toMatchObject({ state: "LOST" });
  });

  it("has run out of its time", async () => {
    const { id } = await world.submit({ type: "gpu", timeoutMs: 5_000 });
    await claim();
    await control.runTask(id, 1);
    await world.clock.run(5_001);
    await expect(control.runTask(id, 1)).rejects.toThrow(/timed out/);
    expect(await control.finishTask(id, 1, { exitCode: 1 })).toMatchObject({ state: "TIMEDOUT" });
  });
});

describe("after a restart of the daemon", () => {
  it("a task that was begun goes on, and its worker registers anew for the next", async () => {
    const id = await running();
    await restart();
    expect(await world.find(id)).toMatchObject({ state: "RUNNING", attempt: 1, workerId: worker });
    await control.runTask(id, 1);
    await expect(control.claimTask(worker, timeIsUp)).rejects.toMatchObject({
      code: "WORKER_UNKNOWN",
    });
    expect(await control.finishTask(id, 1, { exitCode: 0 })).toMatchObject({ state: "SUCCESS" });
  });

  it("a task whose worker does not call in time is lost", async () => {
    const id = await running();
    await restart();
    await world.clock.run(leaseMs + 1);
    await world.reaches(id, "LOST");
  });

  it("a task that was given and not begun never is, and another worker gets it", async () => {
    const { id } = await world.submit({ type: "gpu" });
    await claim();
    await restart();
    await settle();
    await expect(control.runTask(id, 1)).rejects.toMatchObject(refused);
    worker = await register();
    expect((await claim()).task).toMatchObject({ id, attempt: 2 });
  });

  it("a task has no more time than it had", async () => {
    const { id } = await world.submit({ type: "gpu", timeoutMs: 50_000 });
    await claim();
    await control.runTask(id, 1);
    await world.clock.run(30_000);
    await restart();
    await world.clock.run(20_001);
    await expect(control.runTask(id, 1)).rejects.toThrow(/timed out/);
  });
});

describe("while the store is away", () => {
  it("nothing is begun, and an end is taken once it can be kept", async () => {
    const id = await running();
    setFault("batch", diskFull);
    await expect(world.submit({})).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
    await expect(control.finishTask(id, 1, { exitCode: 0 })).rejects.toMatchObject({
      code: "STORE_UNAVAILABLE",
    });
    await world.clock.run(leaseMs - 1);
    await expect(control.runTask(id, 1)).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
    endFaults();
    await world.clock.run(30_000);
    await settle();
    expect(await control.finishTask(id, 1, { exitCode: 0 })).toMatchObject({ state: "SUCCESS" });
  });

  it("a task whose beginning did not get to disk never began", async () => {
    const { id } = await world.submit({ type: "gpu" });
    await claim();
    setFault("batch", diskFull);
    await expect(control.runTask(id, 1)).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
    endFaults();
    await world.clock.run(30_000);
    await settle();
    await expect(control.runTask(id, 1)).rejects.toMatchObject(refused);
    expect((await claim()).task).toMatchObject({ id, attempt: 2 });
  });
});
