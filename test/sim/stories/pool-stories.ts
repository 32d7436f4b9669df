import type { Submission } from "../../../src/core/spec/submission.ts";
import type { Machine } from "../host/machine.ts";
import { orderOf, type Scene } from "../scene.ts";
import type { SimType } from "../types.ts";
import { begin, type Story } from "./story.ts";

type Trio = readonly [Machine, Machine, Machine];

/** Returns a function that submits through `machine`, and lets the task find a worker. */
function submitterAt({ ask, pass }: Scene, machine: Machine) {
  let orders = 0;
  return async (type: SimType, fields: Partial<Submission> & { readonly runMs: number }) => {
    orders += 1;
    const submission = orderOf(type, `order-${orders}`, fields);
    const { task } = await ask(machine, (control) => control.submit(submission, "user"));
    await pass(500);
    return task.id;
  };
}

/** The node that runs the only holder is lost, while another task waits for the permit. */
function lostHolder(type: SimType, lose: (scene: Scene, machine: Machine) => void): Story {
  return {
    machines: 3,
    async tell(scene) {
      const [first, , last] = (await begin(scene)) as Trio;
      const submit = submitterAt(scene, first);
      await submit(type, { runMs: 120_000, tags: [last.name] });
      await submit("single", { runMs: 50 });
      // The judge allows a skipped state only after a long disturbance.
      const endDisturbance = scene.world.history.disturbances.begin([last.name]);
      lose(scene, last);
      await scene.pass(45_000);
      endDisturbance();
      await scene.rest();
    },
  };
}

const cutOff = (scene: Scene, machine: Machine) => scene.cutOff([machine]);

function cutPower({ world }: Scene, machine: Machine): void {
  world.history.hasLostRuns = true;
  machine.cutPower();
}

/** Fills the slots of the last machine, so that a permit for a task there stays unused. */
async function besideBusyMachine(scene: Scene, busyMs: number) {
  const [first, , last] = (await begin(scene)) as Trio;
  const submit = submitterAt(scene, first);
  for (let slot = 0; slot < 3; slot += 1) {
    await submit("plain", { runMs: busyMs, tags: [last.name], priority: 1 });
  }
  return { first, submit, tags: [last.name] };
}

/** An edit frees a holder from its busy node, and so ends the permit that it has. */
const editedHolder: Story = {
  machines: 3,
  async tell(scene) {
    const { first, submit, tags } = await besideBusyMachine(scene, 20_000);
    const id = await submit("single", { runMs: 3_000, tags });
    await submit("single", { runMs: 3_000, priority: 1 });
    await scene.ask(first, (control) => control.edit(id, { tags: [first.name] }));
    await scene.pass(8_000);
    await scene.rest();
  },
};

/** A holder is cancelled before its claim. */
const cancelledHolder: Story = {
  machines: 3,
  async tell(scene) {
    const { first, submit, tags } = await besideBusyMachine(scene, 20_000);
    const id = await submit("single", { runMs: 50, tags });
    scene.world.judge.tasks.of(id).isStopAsked = true;
    await scene.ask(first, (control) => control.cancel(id));
    await scene.rest();
  },
};

/** Tasks under a rate wait for a worker for several periods. */
const busySpell: Story = {
  machines: 3,
  async tell(scene) {
    const { submit, tags } = await besideBusyMachine(scene, 8_000);
    for (let count = 0; count < 8; count += 1) await submit("metered", { runMs: 50, tags });
    await scene.pass(25_000);
    await scene.rest();
  },
};

export const poolStories: Readonly<Record<string, Story>> = {
  "held-holder": lostHolder("single", cutOff),
  "skipped-holder": lostHolder("singleForget", cutOff),
  "dead-holder": lostHolder("singleForget", cutPower),
  "edited-holder": editedHolder,
  "cancelled-holder": cancelledHolder,
  "busy-spell": busySpell,
};
