/** While the first voter of a schedule does its work, the other voters must not repeat it. */
import { expect, test } from "vitest";

import type { Machine } from "./host/machine.ts";
import { createScene } from "./scene.ts";
import { begin } from "./stories/story.ts";
import { definitionOf } from "./users/schedules.ts";

test.each([5, 2_000])("a tick's run of %i ms is sent to one other voter, once", async (runMs) => {
  const scene = createScene(1, true, { machines: 3 });
  // A disk that stalls now and then would rightly cause a hedged request.
  for (const { disk } of scene.world.machines) Object.assign(disk(), { syncMs: () => 2 });
  const [first] = (await begin(scene)) as [Machine];
  const definition = definitionOf("a", { when: "*/5 * * * * *", runMs });
  await scene.ask(first, (control) => control.setSchedule("job", { definition }, "a"));
  await scene.pass(5_000);
  const from = scene.world.trace.lines().length;
  await scene.pass(20_000);
  const lines = scene.world.trace.lines().slice(from);
  const count = (pattern: RegExp): number => lines.filter((line) => pattern.test(line)).length;
  expect(count(/command starts/)).toBe(4);
  expect(count(/question \d+: accept \d+ OPEN/)).toBe(4);
  expect(count(/question \d+: store(?!-sheets)/)).toBe(4);
  expect(scene.fault()).toBeUndefined();
});
