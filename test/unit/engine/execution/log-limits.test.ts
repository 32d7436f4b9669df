/**
 * Goal: the logs of tasks stay within their bound, whatever once went wrong with one.
 * Method: a whole engine on doubles, whose disk can't shorten the logs of one task for a while.
 */
import { afterEach, beforeEach, expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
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
        await ports.files.trimLogs(id, most);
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
