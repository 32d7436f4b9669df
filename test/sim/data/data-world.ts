// The cluster of the mode `data`. @see docs/simulation.md#data-sets

import { hostStatus } from "../host/host-status.ts";
import { passTime } from "../turns.ts";
import { additionsOf, createWorld, type World } from "../world.ts";

/** Longer than a node pins a tree. */
const nightMs = 3 * 60_000;

/** A small disk has room for about two to six versions. */
export function createDataWorld(seed: number, isTraced: boolean): World {
  const world = createWorld(seed, isTraced, undefined, [], {
    ...additionsOf(seed),
    sizes: [1, 2, 3, 3, 3, 3, 3, 4, 4, 5],
    // Over a night, a larger drift would look like a jump of the wall clock.
    clockDrift: 0.001,
    isConverted: false,
    hasContest: false,
  });
  const { chance, machines } = world;
  const smallShare = chance.pick([0, 0.5, 1, 1]);
  for (const machine of machines)
    if (chance.holds(smallShare)) machine.setDiskBytes(30_000 + chance.below(30_000));
  return world;
}

/** Something else takes the free space of a disk for a few seconds. */
export function fillDisk({ chance, machines, timeline, trace }: World): void {
  const machine = chance.pick(machines);
  trace.count(machine.name, "disk short");
  machine.setFreeBytes(2 ** 20);
  timeline.after(3_000, () => machine.setFreeBytes(hostStatus.disk.freeBytes));
}

/** All machines are suspended in the middle of their work, and nothing new happens to them. */
export async function sleepThroughNight(world: World, isOver: () => boolean): Promise<void> {
  const { machines, timeline, history, trace } = world;
  const endDisturbance = history.disturbances.begin(machines.map(({ name }) => name));
  const end = timeline.now() + nightMs;
  trace.count("", "night");
  world.isNight = true;
  // A fault that ends meanwhile brings its machine back.
  while (timeline.now() < end && !isOver()) {
    for (const machine of machines) machine.suspend();
    await passTime(timeline, timeline.now() + 5_000, isOver);
  }
  world.isNight = false;
  for (const machine of machines) {
    machine.resume();
    machine.startDaemon();
  }
  endDisturbance();
}
