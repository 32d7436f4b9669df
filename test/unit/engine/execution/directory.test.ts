/**
 * Goal: a disk that is full when a task's directory is to be made delays the task, and ends none;
 * and attempts that never start don't fill it.
 * Method: a whole engine on doubles, whose files fail when told to.
 */

import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { BlanketError } from "../../../../src/core/errors.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

let world: EngineWorld;

beforeEach(async () => {
  world = await createEngineWorld({ slots: 1 });
});

afterEach(() => world.dispose());

/** From now on no directory can be made, for this reason; gives what mends it. */
function failWith(errno: string): () => void {
  const { prepare } = world.files;
  const files: { prepare: typeof prepare } = world.files;
  files.prepare = async () => {
    throw new BlanketError("STORE_UNAVAILABLE", `it failed with ${errno}`, { errno });
  };
  return () => {
    files.prepare = prepare;
  };
}

describe("the directory of an attempt", () => {
  it("goes before the next attempt where nothing was started in it", async () => {
    world.runner.refuse("there are too many processes");
    const { id } = await world.submit({});
    await world.clock.run(5_000);
    world.runner.refuse(undefined);
    await world.clock.run(5_000);
    const { attempt } = await world.reaches(id, "RUNNING");
    expect(attempt).toBeGreaterThan(2);
    const kept = Array.from({ length: attempt }, (_, index) => index + 1).filter((each) =>
      world.files.has(id as TaskId, each),
    );
    expect(kept).toEqual([attempt]);
  });

  it("stays where the attempt was started, though it left nothing there", async () => {
    const { id } = await world.submit({ type: "stubborn" });
    world.runner.end(id, { exitCode: 1 });
    await world.clock.run(10_000);
    expect(await world.reaches(id, "RUNNING")).toMatchObject({ attempt: 2 });
    expect(world.files.has(id as TaskId, 1)).toBe(true);
  });
});

describe("a directory that can't be made", () => {
  it("for want of room releases the task, says why, and is tried less and less often", async () => {
    const mend = failWith("ENOSPC");
    const task = await world.submit({});
    await world.clock.run(200_000);
    const waiting = await world.find(task.id);
    expect(waiting).toMatchObject({ state: "WAITING", cause: "disk-full", attempts: [] });
    expect(waiting.reason).toContain("cannot prepare it: the disk is full");
    expect(waiting.attempt).toBeLessThan(10);
    expect(world.runner.launched).toEqual([]);
    mend();
    await world.clock.run(60_000);
    expect((await world.reaches(task.id, "RUNNING")).attempts).toHaveLength(1);
  });

  it("does not keep a cancel waiting for room", async () => {
    failWith("ENOSPC");
    const task = await world.submit({});
    const answer = world.engine.control.cancel(task.id);
    await world.clock.run(2_000);
    expect(await answer).toMatchObject({ state: "STOPPED", reason: "cancelled before it started" });
  });

  it("is left to the next start where the node stops meanwhile", async () => {
    const mend = failWith("EMFILE");
    const task = await world.submit({});
    const stopped = world.engine.stop({ stopTasks: false });
    await world.clock.run(2_000);
    await stopped;
    mend();
    const next = await world.restart();
    await next.clock.run(2_000);
    expect((await next.reaches(task.id, "RUNNING")).attempt).toBe(2);
  });

  it("for another reason ends the task, saying why", async () => {
    failWith("ENOTDIR");
    const task = await world.submit({});
    expect((await world.reaches(task.id, "ERROR")).reason).toBe("it failed with ENOTDIR");
  });
});
