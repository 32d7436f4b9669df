import type { Machine } from "../host/machine.ts";
import { orderOf } from "../scene.ts";
import { amend } from "../users/amendments.ts";
import { begin, type Story } from "./story.ts";

/** All nodes amend a task at once, again and again, until its owner ends it. */
const rivalAmendments: Story = {
  machines: 3,
  async tell(scene) {
    const { world, ask, pass } = scene;
    const machines = await begin(scene);
    const [owner] = machines as [Machine];
    const order = orderOf("plain", "order", { runMs: 1_500, tags: [owner.name] });
    const { task } = await ask(owner, (control) => control.submit(order, "user"));
    for (let round = 0; round < 5; round += 1) {
      await pass(300);
      for (const machine of machines) {
        machine.ask((control) => amend(world, machine, control, task.id)).catch(() => undefined);
      }
    }
    await pass(10_000);
    await scene.rest();
  },
};

export const amendStories: Readonly<Record<string, Story>> = {
  "rival-amendments": rivalAmendments,
};
