/**
 * Goal: the logs of tasks stay within their bound, whatever once went wrong with one.
 * Method: a whole engine on doubles, whose disk can't shorten the logs of one task for a while.
 */
import { afterEach, beforeEach, expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import { defaultLogBytesMax } from "../../../../src/core/log/hole.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

const bytesMax = 1_000_000;
const lookMs = 5_000;

let world: EngineWorld;
let stubborn: string | undefined;

beforeEach(async () => {
  stubborn = undefined;
  world = await createEngineWorld({ logBytesMax: bytesMax }, (ports) => ({
    ...ports,
    files: {
      ...ports.files,
      async trimLogs(id, most) {
        if (id === stubborn) throw new Error("the disk is full");
        return ports.files.trimLogs(id, most);
      },
    },
  }));
});

afterEach(() => world.dispose());

async function chatty(): Promise<TaskId> {
  const { id } = await world.submit({});
  await world.reaches(id, "RUNNING");
  world.files.write(id as TaskId, "blanket.stdout.log", "x".repeat(3 * bytesMax));
  return id as TaskId;
}

it("a log that can't be shortened holds up no other, and is tried again", async () => {
  const ids = [await chatty(), await chatty()];
  const areCut = async () =>
    Promise.all(ids.map(async (id) => (await world.files.logHole(id, "stdout")) !== undefined));
  [stubborn] = ids;
  await world.clock.run(3 * lookMs);
  expect(await areCut()).toEqual([false, true]);
  const told = world.log.entries.filter(({ message }) => message.includes("could not trim"));
  expect(told).toMatchObject([{ level: "warn", fields: { task: stubborn } }]);
  stubborn = undefined;
  await world.clock.run(lookMs);
  expect(await areCut()).toEqual([true, true]);
});

it.each([
  ["at the next look", () => world.clock.run(lookMs)],
  ["when the node stops", () => world.engine.stop({ stopTasks: false })],
])("the log of a task that no look saw running is shortened %s", async (_when, pass) => {
  const id = await chatty();
  world.runner.end(id);
  await world.reaches(id, "SUCCESS");
  await pass();
  expect(await world.files.logHole(id, "stdout")).toBeDefined();
});

it("the log of a pack is left to its runner", async () => {
  await world.submit({ array: { items: { kind: "range", ranges: [[1, 4, 1]] }, pack: 4 } });
  await world.clock.run(lookMs);
  const { id } = world.runner.launched[0] ?? expect.unreachable();
  world.files.write(id, "blanket.stdout.log", "x".repeat(3 * bytesMax));
  await world.clock.run(lookMs);
  expect(await world.files.logHole(id, "stdout")).toBeUndefined();
});

it("the default limit follows the disk, and any number of large logs leave half of it", () => {
  const free = 70e9;
  expect(defaultLogBytesMax(free, 0)).toBe(7e9);
  expect(1_000 * defaultLogBytesMax(free / 2, 1_000)).toBeLessThanOrEqual(free / 2);
  expect(defaultLogBytesMax(0, 1)).toBe(limits.logBytesMaxMin);
});

it("output that the disk refused is a loss for every reader", async () => {
  const { id } = await world.submit({});
  await world.reaches(id, "RUNNING");
  world.files.write(id as TaskId, "blanket.stdout.log", "");
  world.runner.end(id, { cause: "exited", exitCode: 0, unwrittenBytes: 12 });
  await world.reaches(id, "SUCCESS");
  const { control } = world.engine;
  const losses = [{ cause: "unwritten", sizeBytes: 12 }];
  expect(await control.logLosses(id)).toEqual(losses);
  expect(await control.rawLog(id, "stdout", 0)).toMatchObject({ losses });
  const request = { streams: ["stdout"], from: { stdout: 0, stderr: 0 }, follow: true } as const;
  const events = await control.logBytes(id, request, new AbortController().signal);
  expect(await Array.fromAsync(events)).toEqual([{ kind: "end", state: "SUCCESS", losses }]);
});
