import type { TaskId } from "../../../src/core/ids.ts";
import { canFind, keySpace } from "../cluster.ts";
import { hostStatus } from "../host/host-status.ts";
import type { Machine } from "../host/machine.ts";
import type { World } from "../world.ts";
import { upgrade } from "./old-release.ts";

/** How often a daemon that is not there is started, as its supervisor would. */
const supervisedMs = 500;

/**
 * Ends all faults for good: power, disks, clocks and ways are well again, each machine runs its
 * daemon, and commands come to their end.
 */
export function calm(world: World): void {
  const { chance, machines, timeline, weather } = world;
  world.isCalm = true;
  weather.clear();
  for (const { name: one } of machines) {
    for (const { name: other } of machines) world.network.separate(one, other, false);
  }
  for (const machine of machines) {
    machine.restorePower();
    machine.resume();
    machine.thawDaemon();
    machine.clock.set((chance.float() * 2 - 1) * 100);
    upgrade(machine);
    const disk = machine.disk();
    disk.fault = undefined;
    disk.slowness = 1;
    machine.setFreeBytes(hostStatus.disk.freeBytes);
    machine.setDiskBytes(undefined);
    const keeper = machine.keeper();
    keeper.isRefusing = false;
    keeper.hurry((id) => isStopping(machines, id) || isMarked(machine, id));
  }
  // Who was told an address that has changed since is told the one of now, by its operator; and so
  // are all where no disk is left that knows more.
  const [first, ...others] = machines;
  const isAllLost = machines.every(({ disk }) => disk().get("task", keySpace) === undefined);
  if (isAllLost || areAllJoining(machines)) first?.killDaemon();
  for (const machine of others) {
    if (isAllLost || (first !== undefined && !canFind(world, machine, first))) machine.killDaemon();
  }
  function supervise(): void {
    for (const machine of machines) machine.startDaemon();
    timeline.after(supervisedMs, supervise);
  }
  supervise();
}

/**
 * The founder was lost before any node had caught up. Its replacement then waits for a response
 * from every address that it was told to join, so it needs the current ones.
 */
function areAllJoining(machines: readonly Machine[]): boolean {
  const isFounderLost = machines.length > 1 && machines[0].lostIds().length > 0;
  return isFounderLost && machines.every(({ disk }) => disk().get("meta", "synced") === undefined);
}

/** Whether the machine has chosen to preempt the attempt, which it must then end itself (I45). */
function isMarked({ disk }: Machine, id: TaskId): boolean {
  const record = disk().get("task", id);
  if (record === undefined || disk().isDamaged("task", id)) return false;
  return record.preemption?.attempt === record.decided.value.n;
}

/** Whether a cancel is decided: ending that command is up to its daemon. */
function isStopping(machines: readonly Machine[], id: TaskId): boolean {
  return machines.some((machine) => {
    const value = machine.disk().get("task", id)?.decided.value;
    return value?.phase === "CLAIMED" && value.stop;
  });
}
