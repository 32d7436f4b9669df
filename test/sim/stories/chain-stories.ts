import { namedId, valueIn } from "../../../src/core/named/named.ts";
import { isShortened } from "../../../src/core/record/chain.ts";
import { votersOf } from "../../../src/core/record/record.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import { keySpace } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import type { Scene } from "../scene.ts";
import { definitionOf } from "../users/schedules.ts";
import { begin, epochsOf, type Story } from "./story.ts";

const schedule = namedId(sha256, "schedule", "job");
const chainEpochsMax = 2;

async function expectShort({ world, pass }: Scene, id: string): Promise<void> {
  const areShort = (): boolean =>
    world.machines.every(({ disk }) => {
      const { chain } = disk().get("task", id);
      return isShortened(chain) && chain.length <= chainEpochsMax + 1;
    });
  await pass(30_000, areShort);
  world.judge.hold(id, () => (areShort() ? undefined : "its chain stays long (I47)"));
}

async function stop({ pass }: Scene, machine: Machine): Promise<void> {
  machine.stopDaemon(false);
  await pass(30_000, () => !machine.hasDaemon());
}

/** Each machine stays off until it has lost its vote on a schedule, which must go on. */
const rebootsInTurn: Story = {
  machines: 5,
  chainEpochsMax,
  async tell(scene) {
    const { world, ask, pass } = scene;
    const machines = await begin(scene);
    const [first, second] = machines as [Machine, Machine];
    const definition = definitionOf("a", { when: "@every 30s" });
    await ask(first, (control) => control.setSchedule("job", { definition }, "a"));
    for (const machine of machines) {
      const { disk } = machine === first ? second : first;
      await stop(scene, machine);
      await pass(100_000, () => !votersOf(disk().get("task", schedule)).includes(machine.nodeId()));
      machine.startDaemon();
      await pass(5_000);
    }
    await expectShort(scene, schedule);
    const now = first.clock.now();
    const ticks = () => valueIn(first.disk().get("task", schedule), "schedule").cursor.wall > now;
    await pass(60_000, ticks);
    world.judge.hold("the schedule", () => (ticks() ? undefined : "it has stopped"));
  },
};

/** The key space changes its voters while a node is off. That node must read the short chain. */
const nodeOff: Story = {
  machines: 4,
  chainEpochsMax,
  async tell(scene) {
    const { world, ask, pass } = scene;
    const [first, , , absent] = world.machines;
    await begin(scene);
    await stop(scene, absent);
    await ask(first, (control) => control.evacuate([first.name]));
    await pass(30_000, () => epochsOf(first, keySpace) > chainEpochsMax);
    await pass(10_000);
    absent.startDaemon();
    await expectShort(scene, keySpace);
  },
};

export const chainStories = {
  "reboots-in-turn": rebootsInTurn,
  "node-off": nodeOff,
};
