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

export const dataStories = { "restarted-reader": restartedReader };
