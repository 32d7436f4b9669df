import type { ArrayLimits } from "../../../src/core/spec/array.ts";
import type { Submission } from "../../../src/core/spec/submission.ts";
import type { Machine } from "../host/machine.ts";
import { environmentOf, varyingEnvironment } from "../host/program.ts";
import { orderOf, type Scene } from "../scene.ts";
import type { SimType } from "../types.ts";
import { begin, type Story } from "./story.ts";

function arrayOf(
  type: SimType,
  total: number,
  program: Submission["environment"],
  bounds: ArrayLimits = {},
): Submission {
  const items = { kind: "range", ranges: [[1, total, 1]] } as const;
  return { type, tags: [], files: [], environment: program, array: { items, ...bounds } };
}

async function submit({ ask }: Scene, machine: Machine, submission: Submission): Promise<string> {
  const { task } = await ask(machine, (control) => control.submit(submission, "user"));
  return task.id;
}

/**
 * The proposer loses its disk right after a launch is decided, before it has created the members.
 */
const lostAfterLaunch: Story = {
  machines: 3,
  async tell(scene) {
    const { history, judge } = scene.world;
    const machines = await begin(scene);
    const notBefore = Math.floor((machines[0] as Machine).clock.now()) + 2_000;
    const array = { ...arrayOf("plain", 3, environmentOf(50, [0], false)), notBefore };
    const id = await submit(scene, machines[0] as Machine, array);
    const hasDecided = ({ disk }: Machine): boolean =>
      disk().get("task", id)?.decided.spec.progress !== undefined;
    await scene.pass(5_000, () => machines.some(hasDecided));
    const proposer = machines.find(hasDecided) as Machine;
    proposer.cutPower();
    history.hasLostRuns = true;
    history.disksLost += 1;
    judge.voterLost(proposer.nodeId());
    proposer.loseDisk();
    await scene.rest();
  },
};

/** Each member fails once, and its next attempt is due while another member has the only place. */
const crowdedRetries: Story = {
  machines: 3,
  async tell(scene) {
    const [first] = (await begin(scene)) as [Machine];
    const program = environmentOf(3_000, [1, 0], false);
    await submit(scene, first, arrayOf("stubborn", 4, program, { maxParallel: 1 }));
    await scene.pass(20_000);
    await scene.rest();
  },
};

/** The record of a member that succeeded becomes unreadable, and then its array is retried. */
const retriedWithGap: Story = {
  machines: 1,
  async tell(scene) {
    const [machine] = (await begin(scene)) as [Machine];
    const id = await submit(scene, machine, arrayOf("plain", 8, varyingEnvironment(50, 0.4)));
    await scene.pass(5_000);
    const page = { limit: 1, offset: 0, newestFirst: false };
    const filter = { parent: id, states: ["SUCCESS"] } as const;
    for (const member of await scene.ask(machine, (control) => control.list(filter, page))) {
      machine.disk().damage("task", member.id);
    }
    machine.killDaemon();
    machine.startDaemon();
    await scene.pass(5_000);
    machine.ask((control) => control.retry(id, "user")).catch(() => undefined);
    await scene.rest();
  },
};

/** The only record of a running task becomes unreadable while another task waits for it. */
const damagedDependency: Story = {
  machines: 1,
  async tell(scene) {
    const [machine] = (await begin(scene)) as [Machine];
    const id = await submit(scene, machine, orderOf("plain", "first", { runMs: 5_000 }));
    const after = [{ task: id, on: "always" }] as const;
    await submit(scene, machine, { ...orderOf("plain", "second", { runMs: 50 }), after });
    await scene.pass(1_000);
    machine.disk().damage("task", id);
    machine.killDaemon();
    machine.startDaemon();
    await scene.pass(5_000);
    await scene.rest();
  },
};

/** A member fails while the others are being claimed on other nodes. */
const haltedSweeps: Story = {
  machines: 3,
  async tell(scene) {
    const [first] = (await begin(scene)) as [Machine];
    for (let sweep = 0; sweep < 6; sweep += 1) {
      await submit(
        scene,
        first,
        arrayOf("plain", 12, varyingEnvironment(600, 0.4), { maxFailures: 1 }),
      );
      await scene.pass(3_000);
    }
    await scene.rest();
  },
};

/** Every node accepts runs that must take turns, while one of them is cut off and then killed. */
const crowdedRuns: Story = {
  machines: 3,
  async tell(scene) {
    const machines = await begin(scene);
    const environment = varyingEnvironment(2_000, 0.3);
    const run = { type: "solo", tags: [], files: [], environment };
    const ids = [];
    for (const machine of [...machines, ...machines]) ids.push(await submit(scene, machine, run));
    const away = scene.world.chance.pick(machines);
    await scene.pass(3_000);
    scene.cutOff([away]);
    await scene.pass(8_000);
    scene.join([away]);
    away.killDaemon();
    away.startDaemon();
    await scene.pass(8_000);
    for (const id of ids) away.ask((control) => control.retry(id, "user")).catch(() => undefined);
    await scene.rest();
  },
};

/** Packed arrays are retried while daemons die and machines lose their power. */
const packedSweeps: Story = {
  machines: 3,
  async tell(scene) {
    const { chance, history } = scene.world;
    const machines = await begin(scene);
    const bounds = [
      { pack: 7 },
      { pack: "auto" },
      { pack: 5, maxFailures: 1 },
      { pack: 5, maxFailures: 1, maxParallel: 1 },
    ] as const;
    const ids: string[] = [];
    for (const each of bounds) {
      const array = arrayOf("plain", 40, varyingEnvironment(1_000, 0.6), each);
      ids.push(await submit(scene, chance.pick(machines), array));
    }
    history.hasLostRuns = true;
    for (let round = 0; round < 3; round += 1) {
      await scene.pass(1_000 * chance.float());
      const victim = chance.pick(machines);
      if (round === 1) victim.cutPower();
      else victim.killDaemon();
      if (round === 1) victim.restorePower();
      victim.startDaemon();
      await scene.pass(15_000);
      for (const id of ids)
        victim.ask((control) => control.retry(id, "user")).catch(() => undefined);
    }
    await scene.rest();
  },
};

export const groupStories = {
  "packed-sweeps": packedSweeps,
  "halted-sweeps": haltedSweeps,
  "crowded-runs": crowdedRuns,
  "lost-after-launch": lostAfterLaunch,
  "crowded-retries": crowdedRetries,
  "retried-with-gap": retriedWithGap,
  "damaged-dependency": damagedDependency,
};
