/** A page of tasks that change while it is being read, with a whole engine in virtual time. */
import { expect, it, onTestFinished } from "vitest";

import { createEngineWorld } from "../../../support/engine-world.ts";

it("does not show a task as HELD because it ended during the read", async () => {
  let beforeRead;
  const before = await createEngineWorld({}, (ports) => ({
    ...ports,
    store: {
      ...ports.store,
      async getMany(table, keys) {
        await beforeRead?.();
        return ports.store.getMany(table, keys);
      },
    },
  }));
  onTestFinished(() => before.dispose());
  const old = await before.submit({});
  before.runner.end(old.id);
  await before.reaches(old.id, "SUCCESS");
  // After a restart, the ended task's record is only on disk.
  const world = await before.restart();
  const { id } = await world.submit({});
  await world.reaches(id, "RUNNING");

  beforeRead = async () => {
    beforeRead = undefined;
    world.runner.end(id);
    await world.reaches(id, "SUCCESS");
  };
  const page = await world.engine.control.list({}, { limit: 10, offset: 0, newestFirst: false });
  expect(page.find((task) => task.id === id)).toMatchObject({ state: "RUNNING" });
  expect(await world.find(id)).toMatchObject({ state: "SUCCESS" });
});
