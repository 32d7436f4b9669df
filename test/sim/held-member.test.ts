/**
 * Goal: a group passes its cancellation on to a member once, however long the member is HELD.
 * Method: the member's machine loses power, the group is cancelled, and the register must be still.
 */
import { expect, it } from "vitest";

import type { Machine } from "./host/machine.ts";
import { createScene, orderOf } from "./scene.ts";
import { begin } from "./stories/story.ts";

it("decides nothing more about a cancelled member whose owner is away", async () => {
  const scene = createScene(1, false, { machines: 3 });
  const { ask, pass } = scene;
  const [first, , owner] = (await begin(scene)) as [Machine, Machine, Machine];
  const array = { items: { kind: "list", items: ["a"] } } as const;
  const submission = orderOf("plain", "order", { runMs: 600_000, tags: [owner.name], array });
  const { task } = await ask(first, (control) => control.submit(submission, "user"));
  await pass(2_000);
  owner.cutPower();
  await pass(15_000);
  await ask(first, (control) => control.cancel(task.id));
  await pass(3_000);

  const memberValue = () =>
    first
      .disk()
      .rows("task")
      .find(([, { decided }]) => decided.spec.member)?.[1].decided.value;
  const before = memberValue();
  expect(before).toMatchObject({ phase: "CLAIMED", stop: true });
  await pass(10_000);
  expect(memberValue()).toEqual(before);
});
