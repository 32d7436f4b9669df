import { beginning } from "../host/host-clock.ts";
import type { Machine } from "../host/machine.ts";
import { orderOf } from "../scene.ts";
import { begin, lookClosely, submitWaiting, type Story } from "./story.ts";

const anHourMs = 3_600_000;

/** One clock is an hour ahead, and a task is due in ten minutes. */
const fastClock: Story = {
  machines: 3,
  async tell(scene) {
    const [fast] = (await begin(scene)) as [Machine, ...Machine[]];
    const notBefore = beginning + 600_000;
    const submission = orderOf("plain", "order", { notBefore });
    await scene.ask(fast, (control) => control.submit(submission, "user"));
    fast.killDaemon();
    fast.clock.set(anHourMs);
    fast.startDaemon();
    await scene.pass(20_000);
  },
};

/** By one clock alone a task has expired, and then the voters are asked what stands. */
const earlyExpiry: Story = {
  machines: 3,
  async tell(scene) {
    const [fast] = (await begin(scene)) as [Machine, ...Machine[]];
    const submission = orderOf("plain", "order", { expires: beginning + 600_000 });
    const id = await submitWaiting(scene, fast, submission);
    fast.killDaemon();
    fast.clock.set(anHourMs);
    fast.startDaemon();
    await scene.pass(5_000);
    lookClosely(fast, id);
    await scene.pass(10_000);
    await scene.rest();
  },
};

/** A task is edited where the clock is an hour ahead, and then runs where it is right. */
const editFromFuture: Story = {
  machines: 3,
  async tell(scene) {
    const [fast, other] = (await begin(scene)) as [Machine, Machine, Machine];
    const id = await submitWaiting(scene, fast);
    fast.clock.set(anHourMs);
    await scene.ask(fast, (control) => control.edit(id, { tags: [other.name] }));
    await scene.rest();
  },
};

export const clockStories = {
  "fast-clock": fastClock,
  "early-expiry": earlyExpiry,
  "edit-from-future": editFromFuture,
};
