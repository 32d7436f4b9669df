/** Goal: without a client, only a shell whose user has detached starts in its turn. */
import { expect, onTestFinished, test } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { createEngineWorld } from "../../../support/engine-world.ts";

const labels = { detached: "true" };

test.each([
  [{ interactive: true, tty: true, labels }, "RUNNING"],
  [{ interactive: true, tty: true }, "ERROR"],
  [{ interactive: true, labels }, "ERROR"],
  [{ here: true, tty: true, labels }, "ERROR"],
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
