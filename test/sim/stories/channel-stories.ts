import { Finding } from "../judge/finding.ts";
import { orderOf } from "../scene.ts";
import { begin, type Story } from "./story.ts";

/** Alerts pile up while their receiver fails. It is then repaired, and a user tests the channel. */
const failingReceiver: Story = {
  machines: 3,
  hasChannel: true,
  async tell(scene) {
    const { chance, judge, receiver } = scene.world;
    const machines = await begin(scene);
    receiver.state = chance.pick(["refusing", "refusing", "down"] as const);
    const ids = [];
    for (let count = 0; count < 8 && scene.fault() === undefined; count += 1) {
      const order = orderOf("plain", `order-${count}`, {
        notify: { on: ["success"], to: ["ops"] },
      });
      const { task } = await scene.ask(chance.pick(machines), (control) =>
        control.submit(order, "user"),
      );
      ids.push(task.id);
      await scene.pass(chance.below(3_000));
    }
    await scene.pass(60_000 + chance.below(260_000));
    if (scene.fault() !== undefined) return;
    receiver.state = "accepting";
    await scene.ask(chance.pick(machines), (control) => control.testChannel("ops"));
    const missing = () => ids.find((id) => !receiver.heardOf.has(id));
    await scene.pass(30_000, () => missing() === undefined);
    if (missing() !== undefined)
      return judge.find(new Finding("liveness", `the message about ${missing()} is lost (I73)`));
    await scene.rest();
  },
};

export const channelStories = { "failing-receiver": failingReceiver };
