import type { Machine } from "../host/machine.ts";
import { orderOf } from "../scene.ts";
import { begin, type Story } from "./story.ts";

/** An older node is down while a task that requires a new feature is accepted, and then returns. */
const olderNodeReturns: Story = {
  machines: 3,
  async tell(scene) {
    const [older, ...newer] = scene.world.machines as [Machine, Machine, Machine];
    for (const machine of newer) machine.install([...machine.features(), "teleport"]);
    await begin(scene);
    older.stopDaemon(false);
    await scene.pass(10_000);

    const submission = orderOf("plain", "order", { requires: ["teleport"], tags: [older.name] });
    await scene.ask(newer[0], (control) => control.submit(submission, "user"));
    older.startDaemon();
    await scene.pass(30_000);

    older.killDaemon();
    older.install(newer[0].features());
    await scene.rest();
  },
};

export const versionStories = { "older-node-returns": olderNodeReturns };
