import { sameData } from "../../../src/core/compare.ts";
import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import type { Scene } from "../scene.ts";
import { createClient } from "../users/client.ts";
import { rotate } from "../users/rotation.ts";
import { begin, submitWaiting, type Story } from "./story.ts";

/** Enough for a restart, the longest delay between dials, and catching up. */
const settleMs = 15_000;

/** Nobody is given a join token: the nodes must find each other with the secrets that they have. */
async function expectOneCluster({ world, ask, pass }: Scene): Promise<void> {
  await pass(settleMs);
  const [first] = world.machines as [Machine];
  for (const machine of world.machines) {
    const { peers } = await ask(machine, async (control) => control.status());
    const isEqual = sameData(machine.disk().keyring, first.disk().keyring);
    if (isEqual && peers.length === world.machines.length - 1) continue;
    return world.judge.find(new Finding("liveness", `a rotation has locked out ${machine.name}`));
  }
}

async function rotateToEnd(scene: Scene, machines: readonly Machine[]): Promise<void> {
  const { world, pass } = scene;
  let finished = 0;
  for (const machine of machines)
    rotate(world, createClient(world), machine, () => (finished += 1));
  await pass(settleMs, () => finished === machines.length);
  if (finished < machines.length) world.judge.find(new Finding("liveness", "a rotation fails"));
  await expectOneCluster(scene);
}

/** The node that rotates, or another one, is killed right after it has stored each step. */
const killedInRotation: Story = {
  machines: 3,
  async tell(scene) {
    const { world, pass } = scene;
    const [asked, other] = (await begin(scene)) as [Machine, Machine];
    await submitWaiting(scene, asked);
    for (const victim of [asked, other]) {
      for (const step of [1, 2, 3]) {
        rotate(world, createClient(world), asked);
        for (let stored = 0; stored < step; stored += 1) {
          const { keyring } = victim.disk();
          await pass(settleMs, () => victim.disk().keyring !== keyring);
        }
        victim.killDaemon();
        await pass(2_000);
        victim.startDaemon();
        await expectOneCluster(scene);
        if (scene.fault() !== undefined) return;
        await rotateToEnd(scene, [world.chance.pick(world.machines)]);
        if (scene.fault() !== undefined) return;
      }
    }
    await scene.rest();
  },
};

const concurrentRotations: Story = {
  machines: 4,
  async tell(scene) {
    await rotateToEnd(scene, await begin(scene));
    await scene.rest();
  },
};

export const rotationStories = {
  "killed-in-rotation": killedInRotation,
  "concurrent-rotations": concurrentRotations,
};
