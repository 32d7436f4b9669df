/**
 * Goal: a shell whose turn comes with nobody attached starts, and a task that needs its client fails.
 */
import { expect, onTestFinished, test } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { createEngineWorld } from "../../../support/engine-world.ts";

test.each([
  [{ interactive: true, tty: true }, "RUNNING"],
  [{ interactive: true }, "ERROR"],
  [{ here: true, tty: true }, "ERROR"],
] as const)("%o is %s after a minute without a client", async (fields, state) => {
  const world = await createEngineWorld();
  onTestFinished(() => world.dispose());
  const { id } = await world.submit(fields);
  await world.reaches(id, "CLAIMED");
  await world.clock.run(limits.attachWithinMs - 1_000);
  expect(world.runner.launched).toEqual([]);
  await world.clock.run(limits.attachWithinMs);
  await world.reaches(id, state);
  expect(world.runner.launched).toHaveLength(state === "RUNNING" ? 1 : 0);
});
