import type { Machine } from "../host/machine.ts";
import { orderOf } from "../scene.ts";
import { begin, type Story } from "./story.ts";

/**
 * Nodes claim very short tasks ahead and queue them in their keepers. Then one daemon is killed,
 * and long tasks take the slots of the others, which must release what they have queued.
 */
const claimedAhead: Story = {
  machines: 3,
  async tell(scene) {
    const { world, ask, pass } = scene;
    const machines = await begin(scene);
    const [first] = machines as [Machine];
    for (const machine of machines) machine.disk().directoryMs = () => 0.5;
    const submit = (order: number) => {
      const runMs = order >= 330 && order < 340 ? 2_000 : 2;
      return orderOf("plain", `order-${order}`, { runMs });
    };
    await ask(first, (control) =>
      Promise.all(Array.from({ length: 450 }, (_, order) => control.submit(submit(order), "user"))),
    );
    await pass(60_000, () => (world.trace.counts().get("command starts") ?? 0) >= 200);
    first.killDaemon();
    await pass(100);
    first.startDaemon();
    await pass(20_000);
    await scene.rest();
  },
};

export const backlogStories: Readonly<Record<string, Story>> = { "claimed-ahead": claimedAhead };
