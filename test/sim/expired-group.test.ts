/**
 * Goal: a group that has started outlives its expiry time, and its node stays responsive.
 * Method: one simulated machine, with an array whose member runs past that time.
 */
import { expect, it } from "vitest";

import { createScene, orderOf } from "./scene.ts";
import { begin } from "./stories/story.ts";

/** A timer that is set again for a time that has passed would produce events without end. */
const eventsMax = 100_000;

it("lets a group that has started run past its expiry time", async () => {
  const scene = createScene(1, false, { machines: 1 });
  const machine = (await begin(scene))[0]!;
  const array = { items: { kind: "list", items: ["a"] } } as const;
  const expires = machine.clock.now() + 1_000;
  const submission = orderOf("plain", "order", { runMs: 3_000, array, expires });
  const { task } = await scene.ask(machine, (control) => control.submit(submission, "user"));

  let events = 0;
  await scene.pass(5_000, () => (events += 1) > eventsMax);

  expect(events).toBeLessThan(eventsMax);
  const { state } = await scene.ask(machine, (control) => control.find(task.id));
  expect(state).toBe("SUCCESS");
});
