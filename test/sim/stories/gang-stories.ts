import type { Machine } from "../host/machine.ts";
import { orderOf } from "../scene.ts";
import { begin, type Story } from "./story.ts";

/** Gangs arrive at all nodes at once. Each needs every node, and one needs more than there are. */
const competingGangs: Story = {
  machines: 3,
  async tell(scene) {
    const machines = await begin(scene);
    for (let number = 0; number < 8; number += 1) {
      const fields = { gang: number < 2 ? 4 : 3, priority: number % 3, runMs: 500 };
      const submission = orderOf("plain", `gang-${number}`, fields);
      const machine = machines[number % machines.length] as Machine;
      machine.ask((control) => control.submit(submission, "user")).catch(() => undefined);
    }
    await scene.pass(2_000);
    await scene.rest();
  },
};

/** An urgent gang arrives just when another has claimed some of its nodes, and each lacks one. */
const crossedGangs: Story = {
  machines: 3,
  slots: 1,
  async tell(scene) {
    const [first, , last] = (await begin(scene)) as [Machine, Machine, Machine];
    for (let round = 0; round < 12; round += 1) {
      for (const [priority, machine] of [first, last].entries()) {
        const submission = orderOf("plain", `gang-${round}-${priority}`, { gang: 3, priority });
        machine.ask((control) => control.submit(submission, "user")).catch(() => undefined);
        await scene.pass(round);
      }
      await scene.pass(15_000);
    }
    await scene.rest();
  },
};

/** The ranks of a gang save checkpoints, and then one of their nodes loses power. */
const resumedGang: Story = {
  machines: 4,
  async tell(scene) {
    const machines = await begin(scene);
    const [first] = machines as [Machine];
    const submission = orderOf("again", "gang", { gang: 2, runMs: 20_000 });
    const { task } = await scene.ask(first, (control) => control.submit(submission, "user"));
    await scene.pass(3_000);
    const page = { limit: 2, offset: 0, newestFirst: false };
    const ranks = await scene.ask(first, (control) => control.list({ parent: task.id }, page));
    for (const { id, index } of ranks)
      await scene.ask(first, (control) => control.checkpoint(id, `rank ${index}`));
    const lost = machines.find(({ name }) => name === ranks[0].node) as Machine;
    lost.cutPower();
    await scene.pass(90_000);
    lost.restorePower();
    lost.startDaemon();
    await scene.rest();
  },
};

/** A gang with checkpoint paths times out in each of its tries. */
const savingGang: Story = {
  machines: 3,
  async tell(scene) {
    const [first] = (await begin(scene)) as [Machine];
    const order = orderOf("hasty", "gang", { gang: 3, runMs: 20_000 });
    const environment = { ...order.environment, SAVES: "yes" };
    const submission = { ...order, environment, checkpointPaths: ["ckpt"], retries: 3 };
    await scene.ask(first, (control) => control.submit(submission, "user"));
    await scene.pass(30_000);
    await scene.rest();
  },
};

export const gangStories = {
  "competing-gangs": competingGangs,
  "crossed-gangs": crossedGangs,
  "resumed-gang": resumedGang,
  "saving-gang": savingGang,
};
