import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import { strandedFault } from "../judge/rest-rules.ts";
import { orderOf, type Scene } from "../scene.ts";
import { createMaintainer, type Maintainer } from "../users/maintainer.ts";
import { begin, nowhere, type Story } from "./story.ts";

// An operator shrinks, grows and replaces the cluster, without a pause between the steps.

const dayMs = 24 * 3_600_000;

/** Waiting, scheduled and keyed tasks from every node. */
async function submitBacklog({ ask }: Scene, machines: readonly Machine[]): Promise<number> {
  const kinds = machines.flatMap((machine) =>
    [
      { tags: [nowhere] },
      { notBefore: machine.clock.now() + dayMs },
      { tags: [nowhere], key: `key of ${machine.name}` },
    ].map((fields) => ({ machine, fields })),
  );
  for (const [index, { machine, fields }] of kinds.entries()) {
    await ask(machine, (control) => control.submit(orderOf("plain", `${index}`, fields), "user"));
  }
  return kinds.length;
}

/** Checks I15 on the remaining machines, and that they still list every task. */
async function check(scene: Scene, remaining: readonly Machine[], tasks: number): Promise<void> {
  await scene.pass(2_000);
  const page = { limit: 1_000, offset: 0, newestFirst: false };
  for (const machine of remaining) {
    const listed = await scene.ask(machine, (control) => control.list({}, page));
    const lost = listed.length < tasks ? `it lists ${listed.length} of ${tasks} tasks` : undefined;
    const fault = strandedFault(scene.world, machine, listed) ?? lost;
    if (fault === undefined) continue;
    scene.world.judge.find(new Finding("safety", `${machine.name}: ${fault} (I15)`));
  }
}

type Four = readonly [Machine, Machine, Machine, Machine];

/** Four nodes become one and then three, and each of those three is replaced. */
function shrinkAndReplace(how: "drain" | "evacuate"): Story {
  return {
    machines: 4,
    async tell(scene) {
      const machines = (await begin(scene)) as Four;
      const [a, b, c, d] = machines;
      const tasks = await submitBacklog(scene, machines);
      const maintainer: Maintainer = createMaintainer(scene);
      const retire = maintainer[how];
      for (const machine of [a, b, c]) await retire([machine], d);
      await check(scene, [d], tasks);
      await maintainer.join(b);
      await maintainer.join(c);
      for (const [old, fresh] of [
        [d, a],
        [b, d],
        [c, b],
      ] as const) {
        await maintainer.join(fresh);
        await retire([old], fresh);
      }
      await check(scene, [a, b, d], tasks);
    },
  };
}

/** Three of four nodes leave together, and one of the four is killed in the middle. */
const interrupted: Story = {
  machines: 4,
  async tell(scene) {
    const { world, ask, pass } = scene;
    const machines = (await begin(scene)) as Four;
    const [stays, ...leaving] = machines.toReversed() as unknown as Four;
    const tasks = await submitBacklog(scene, machines);
    await ask(stays, (control) => control.evacuate(leaving.map(({ name }) => name)));
    await pass(200 + world.chance.float() * 500);
    const victim = world.chance.pick(machines);
    victim.killDaemon();
    await pass(world.chance.float() * 10_000);
    victim.startDaemon();
    await pass(20_000);
    await createMaintainer(scene).evacuate(leaving, stays);
    await check(scene, [stays], tasks);
  },
};

export const changeStories = {
  "drained-away": shrinkAndReplace("drain"),
  "evacuated-away": shrinkAndReplace("evacuate"),
  "interrupted-evacuation": interrupted,
};
