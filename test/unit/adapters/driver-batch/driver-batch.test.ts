import { describe, expect, it } from "vitest";

import { slurm } from "../../../../src/adapters/driver-batch/dialects/slurm.ts";
import { createBatchDriver } from "../../../../src/adapters/driver-batch/driver-batch.ts";
import type { StateFiles } from "../../../../src/adapters/driver-batch/state-files.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import type { RunEnd } from "../../../../src/core/store/journal.ts";
import { unreadableEntry } from "../../../../src/engine/recovery/recover-attempt.ts";
import type { DriverRequest } from "../../../../src/ports/driver.ts";
import { type BatchWorld, createBatchWorld, type FakeJob } from "../../../doubles/batch-world.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";

const idOf = (index: number) =>
  `${String(index).padStart(8, "0")}-0000-8000-8000-000000000000` as TaskId;
const id = idOf(0);
const journal = { ...unreadableEntry, driver: "slurm" };
const request: DriverRequest = {
  id,
  attempt: 1,
  argv: ["true"],
  environment: {},
  directory: `/results/${id}`,
  timeoutMs: 0,
  killGraceMs: 0,
};

/** A daemon that dies just before or just after one of its calls, counted by `stepsMax`. */
function startDaemon(world: BatchWorld, stepsMax = Infinity, isStateNew = false) {
  const clock = createManualClock();
  const told = { status: "", result: undefined as RunEnd | "voided" | undefined };
  let steps = 0;
  const isDead = (): boolean => steps > stepsMax;
  const step = async (): Promise<void> => {
    steps += 1;
    if (isDead()) await new Promise(() => {});
  };
  function mortal<A extends unknown[], R>(call: (...args: A) => Promise<R>) {
    return async (...args: A): Promise<R> => {
      await step();
      const result = await call(...args);
      await step();
      return result;
    };
  }
  const { pathOf, look, ...changes } = world.files;
  const calls = Object.entries(changes).map(([name, call]) => [
    name,
    mortal<never[], unknown>(call),
  ]);
  const files = { pathOf, look, ...Object.fromEntries(calls) } as StateFiles;
  const config = { jobsMax: 500, pollIntervalMs: 1_000, options: [] };
  const driver = createBatchDriver(
    { clock, log: createSilentLog(), files, run: mortal(world.run) },
    { dialect: slurm, config, user: "ada", isStateNew },
  );
  driver.listen({
    started() {},
    jobChanged: (_id, _attempt, { status }) => void (told.status = status),
    voided() {
      if (!isDead()) told.result = "voided";
    },
    ended(_id, _attempt, end) {
      if (isDead()) return;
      told.result = end;
      driver.acknowledge(id, 1);
    },
  });
  const recover = () =>
    driver.recover({ id, attempt: 1, journal, recordedStart: async () => undefined });
  return { driver, clock, told, isDead, recover };
}

async function launched(more: Partial<DriverRequest> = {}) {
  const world = createBatchWorld();
  const daemon = startDaemon(world);
  daemon.driver.launch({ ...request, ...more }, journal);
  await daemon.clock.run(300);
  return { world, job: world.jobs[0] as FakeJob, ...daemon };
}

/** Lets each job make one move every two seconds. */
async function play(world: BatchWorld, daemon: ReturnType<typeof startDaemon>, rounds: number) {
  for (let round = 0; round < rounds && !daemon.isDead(); round += 1) {
    await daemon.clock.run(2_000);
    world.controller = "up";
    for (const job of world.jobs) {
      if (job.state === "RUNNING") world.finish(job);
      else if (job.state === "PENDING") world.start(job);
    }
  }
}

it("writes no variables of a caller where other users could read them", async () => {
  const world = createBatchWorld();
  world.files.isPrivate = async () => false;
  const { driver, clock, told } = startDaemon(world);
  const input = { type: "a", options: {}, resources: {}, inherited: [], sealed: ["A"] };
  driver.launch({ ...request, environment: { A: "1" }, input }, journal);
  await clock.run(300);
  expect(told.result).toMatchObject({ cause: "unstartable" });
  expect(world.calls).not.toContain("sbatch");
});

describe("the batch driver, with a crash at every step", () => {
  it.for([
    ["a plain run", "up", false],
    ["a submission that times out and still submits", "silent", false],
    ["a submission that fails", "down", false],
    ["a cancel", "up", true],
  ] as const)("survives %s", async ([, controller, isCancelled]) => {
    for (let stepsMax = 0, isOver = false; !isOver; stepsMax += 1) {
      const world = Object.assign(createBatchWorld(), { controller });
      const first = startDaemon(world, stepsMax);
      first.driver.launch(request, journal);
      await first.clock.run(10);
      if (isCancelled) first.driver.stop(id, 1, 0);
      await play(world, first, 10);
      isOver = !first.isDead();

      const second = startDaemon(world);
      if (first.told.result === undefined) await second.recover();
      if (isCancelled) second.driver.stop(id, 1, 0);
      second.driver.recovered?.();
      await play(world, second, 10);

      const result = first.told.result ?? second.told.result;
      const unstarted = isCancelled ? expect.objectContaining({ cause: "stopped" }) : "voided";
      const exited = expect.objectContaining({ cause: "exited", exitCode: 7 });
      expect({ stepsMax, result }).toEqual({ stepsMax, result: [unstarted, exited][world.starts] });
      expect(world.jobs.filter(({ state }) => /PENDING|RUNNING/.test(state))).toEqual([]);
      expect(world.directories.size).toBe(0);
    }
  });
});

describe("the batch driver", () => {
  it("submits a forgotten job again, and leaves the new owner of its id alone", async () => {
    const { world, clock, driver } = await launched();
    world.jobs = [{ id: "1", name: "other", directory: "", state: "PENDING" }];
    await clock.run(2_000);
    driver.stop(id, 1, 0);
    await clock.run(2_000);
    expect(world.jobs.map(({ state }) => state)).toEqual(["PENDING", "CANCELLED"]);
  });

  it("fails a task whose jobs keep vanishing, and names the shared directory", async () => {
    const { world, clock, told } = await launched();
    for (let second = 0; second < 5; second += 1) {
      world.jobs = [];
      await clock.run(1_000);
    }
    expect(told.result).toMatchObject({
      cause: "unstartable",
      reason: expect.stringContaining("/shared/"),
    });
    expect(world.calls.filter((call) => call === "sbatch")).toHaveLength(2);
  });

  it("waits for an outcome that appears after the job has left the queue", async () => {
    const { world, job, clock, told } = await launched();
    world.start(job);
    world.jobs = [];
    await clock.run(8_000);
    world.finish(job);
    await clock.run(1_000);
    expect(told.result).toMatchObject({ cause: "exited", exitCode: 7 });
  });

  it.for([
    ["TIMEOUT", "timedout"],
    ["OUT_OF_MEMORY", "exited"],
    ["NODE_FAIL", "lost"],
    ["PENDING", "lost"],
  ] as const)("takes a job that is %s without an outcome as %s", async ([state, cause]) => {
    const { world, job, clock, told } = await launched();
    world.start(job);
    job.state = state;
    await clock.run(13_000);
    expect(told.result).toMatchObject({ cause });
    expect(told.result).not.toHaveProperty("exitCode");
  });

  it("waits as long as the controller is down, with that as the status", async () => {
    const { world, clock, told } = await launched();
    world.controller = "down";
    await clock.run(30_000);
    expect(told).toEqual({ status: expect.stringContaining("timed out"), result: undefined });
  });

  it("voids a pending job whose lease expires", async () => {
    const { world, job, clock, told } = await launched({ leaseMs: 500 });
    await clock.run(500);
    world.start(job);
    expect([told.result, world.starts]).toEqual(["voided", 0]);
  });

  it("writes a lease as a deadline on the compute host's clock", async () => {
    const { world, job, clock, driver } = await launched({ leaseMs: 1_000 });
    world.start(job);
    driver.extend(id, 1, 15_000);
    await clock.run(0);
    expect(world.directories.get(job.directory)?.lease).toBe(16_000);
  });

  it("does not take a results directory that is gone as proof that nothing ran", async () => {
    const { clock, told, recover } = startDaemon(createBatchWorld(), Infinity, true);
    await recover();
    await clock.run(13_000);
    expect(told.result).toMatchObject({ cause: "lost" });
  });

  it("makes one status call for each interval, and none without jobs", async () => {
    const world = createBatchWorld();
    const { driver, clock } = startDaemon(world);
    await clock.run(5_000);
    for (let index = 0; index < 20; index += 1)
      driver.launch({ ...request, id: idOf(index) }, journal);
    await clock.run(3_500);
    expect(world.calls.filter((call) => call === "squeue")).toHaveLength(3);
  });
});
