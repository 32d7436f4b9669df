import { nextContent } from "../data/content.ts";
import { put } from "../data/put.ts";
import { orderOf } from "../scene.ts";
import { begin, type Story } from "./story.ts";

/** The only node that can run a waiting task lacks its data, and restarts before it is due. */
const restartedReader: Story = {
  machines: 3,
  async tell(scene) {
    const { world, ask, pass } = scene;
    const [first, ...others] = await begin(scene);
    const content = nextContent(world.chance, "cats");
    const { version } = await ask(first, (control) => put(world, first, control, content));
    const reader = others.find(({ name }) => !version.keepers.includes(name));
    const submission = orderOf("plain", "order", {
      data: [{ name: "cats", path: "cats" }],
      tags: [reader.name],
      notBefore: first.clock.now() + 5_000,
    });
    await ask(first, (control) => control.submit(submission, "user"));
    await pass(1_000);
    reader.killDaemon();
    reader.startDaemon();
    await pass(5_000);
    await scene.rest();
  },
};

/** Both keepers are short of space, after their pins have ended. */
const crampedKeepers: Story = {
  machines: 2,
  async tell(scene) {
    const { world, ask, pass } = scene;
    const machines = await begin(scene);
    const content = nextContent(world.chance, "cats");
    await ask(machines[0], (control) => put(world, machines[0], control, content));
    await pass(130_000);
    for (const machine of machines) machine.setFreeBytes(2 ** 20);
    await pass(10_000);
    if (scene.fault() === undefined) await scene.rest();
  },
};

export const dataStories = {
  "restarted-reader": restartedReader,
  "cramped-keepers": crampedKeepers,
};
