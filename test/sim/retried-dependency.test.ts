/**
 * Goal: a task that is submitted after its dependency was retried waits for that retry.
 * Method: one voter is cut off from the node that retries an array, and another node submits
 * dependents.
 */
import { expect, it } from "vitest";

import type { Machine } from "./host/machine.ts";
import { environmentOf } from "./host/program.ts";
import { createScene, orderOf } from "./scene.ts";
import { begin } from "./stories/story.ts";

it.each([1, 2, 3])("ignores the end of a group's earlier round, with seed %i", async (seed) => {
  const scene = createScene(seed, false, { machines: 3 });
  const { ask, pass, world } = scene;
  const [first, second, behind] = (await begin(scene)) as [Machine, Machine, Machine];
  const failing = orderOf("plain", "array", {
    array: { items: { kind: "list", items: ["a"] } },
    environment: environmentOf(50, [1], false),
  });
  const { task } = await ask(first, (control) => control.submit(failing, "user"));
  // Long enough for a stalled disk.
  await pass(15_000);

  // No node takes the new member, so the retry stays unfinished.
  for (const machine of world.machines)
    await ask(machine, (control) => control.cordon(machine.nodeId(), true));
  world.weather.cut(first.name, behind.name);
  await ask(first, (control) => control.retry(task.id, "user"));
  for (let number = 0; number < 12; number += 1) {
    const after = [{ task: task.id, on: "success" }] as const;
    const dependent = orderOf("plain", `dependent-${number}`, { after });
    void second.ask((control) => control.submit(dependent, "user"));
  }
  await pass(3_000);

  const page = { limit: 12, offset: 0, newestFirst: true };
  const dependents = await ask(second, (control) => control.list({}, page));
  expect(new Set(dependents.map(({ state }) => state))).toEqual(new Set(["BLOCKED"]));
});
