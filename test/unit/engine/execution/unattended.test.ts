/** Goal: without a client, only a shell whose user has detached starts in its turn. */
import { expect, onTestFinished, test } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { createEngineWorld } from "../../../support/engine-world.ts";

const labels = { detached: "true" };

async function submitted(fields) {
  const world = await createEngineWorld();
  onTestFinished(() => world.dispose());
  return { world, id: (await world.submit(fields)).id };
}

test("a detached shell starts at once, and its output waits for nobody", async () => {
  const { world, id } = await submitted({ interactive: true, tty: true, labels });
  await world.clock.run(1_000);
  expect(world.runner.launched).toMatchObject([{ id, io: { isUnattended: true } }]);
});

test.each([
  { interactive: true, tty: true },
  { interactive: true, labels },
  { here: true, tty: true, labels },
])("%o fails after a minute without a client", async (fields) => {
  const { world, id } = await submitted(fields);
  await world.reaches(id, "CLAIMED");
  await world.clock.run(limits.attachWithinMs + 1_000);
  await world.reaches(id, "ERROR");
  expect(world.runner.launched).toEqual([]);
});
