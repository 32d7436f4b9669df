/** `If-Match` on the edit of a schedule, with a whole engine whose clock stands still. */
import { afterAll, beforeAll, expect, it } from "vitest";

import { type Client, createClient } from "../../src/client/client.ts";
import { createEngineWorld, type EngineWorld } from "../support/engine-world.ts";
import { type Served, serveRest } from "../support/rest.ts";

let world: EngineWorld;
let served: Served;
let client: Client;

beforeAll(async () => {
  world = await createEngineWorld();
  served = await serveRest({ ...world, control: world.engine.control });
  client = createClient({ url: served.url });
});

afterAll(async () => {
  client.close();
  await served.stop();
  await world.dispose();
});

const create = (name: string) =>
  client.setSchedule(name, { when: "@every 1m", overlap: "allow", task: { type: "plain" } });

it("applies only one of two edits of the same revision", async () => {
  const { revision } = await create("raced");
  const edit = (title: string) => client.editSchedule("raced", { title }, { revision });
  const results = await Promise.allSettled([edit("first"), edit("second")]);
  const stored = await client.schedule("raced");
  expect(results.toSorted((a, b) => a.status.localeCompare(b.status))).toMatchObject([
    { value: { title: stored.title, revision: stored.revision } },
    { reason: { code: "TASK_CHANGED", details: { name: "raced", revision: stored.revision } } },
  ]);
  expect(await client.editSchedule("raced", { title: "any" })).toMatchObject({ title: "any" });
});

it("does not count a run as an edit", async () => {
  const { revision } = await create("busy");
  await world.clock.run(150_000);
  await client.runSchedule("busy");
  expect((await client.schedule("busy")).recentRuns.length).toBeGreaterThan(1);
  const saved = await client.editSchedule("busy", { title: "Busy" }, { revision });
  expect(saved.result).toBe("changed");
});

it("tells a schedule from a deleted one of the same name", async () => {
  const { revision } = await create("again");
  const edit = () => client.editSchedule("again", { title: "Old" }, { revision });
  await client.removeSchedule("again");
  await expect(edit()).rejects.toMatchObject({ code: "SCHEDULE_UNKNOWN" });
  await world.clock.run(1);
  await create("again");
  await expect(edit()).rejects.toMatchObject({ code: "TASK_CHANGED" });
});
