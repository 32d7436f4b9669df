import type { TaskId } from "../../../src/core/ids.ts";
import { hostStatus } from "../host/host-status.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";

/** The keys of all that is about a task begin with its id. */
const taskIdLength = 36;

/** What happens to one machine. */
export const machineFaults: readonly Fault[] = [
  {
    name: "daemon killed",
    weight: 10,
    strike(_world, machine, pass) {
      machine.killDaemon();
      pass(100, 10_000, machine.startDaemon);
    },
  },
  {
    name: "daemon stopped",
    weight: 4,
    strike({ chance, judge }, machine, pass) {
      const stopsTasks = chance.holds(0.2);
      if (stopsTasks && machine.isServing()) judge.stopsTasks(machine);
      machine.stopDaemon(stopsTasks);
      pass(1_000, 20_000, machine.startDaemon);
    },
  },
  {
    name: "daemon frozen",
    weight: 8,
    strike(_world, machine, pass) {
      machine.freezeDaemon();
      pass(50, 40_000, machine.thawDaemon);
    },
  },
  {
    name: "machine suspended",
    weight: 3,
    strike({ timeline, judge }, machine, pass) {
      machine.suspend();
      pass(100, 60_000, () => {
        machine.resume();
        machine.startDaemon();
        // What was due meanwhile comes first.
        timeline.after(1, () => judge.resumed(machine));
      });
    },
  },
  {
    name: "power cut",
    weight: 5,
    strike({ history }, machine, pass) {
      history.hasLostRuns = true;
      machine.cutPower();
      pass(500, 40_000, () => {
        machine.restorePower();
        machine.startDaemon();
      });
    },
  },
  {
    name: "disk lost",
    weight: 1,
    strike(world, machine, pass) {
      loseDisk(world, machine);
      pass(500, 40_000, () => {
        machine.restorePower();
        machine.startDaemon();
      });
    },
  },
  {
    name: "key lost",
    weight: 1,
    strike({ history, judge }, machine, pass) {
      history.hasLostRuns = true;
      machine.killDaemon();
      pass(500, 10_000, () => {
        const voter = machine.nodeId();
        machine.loseKey();
        if (machine.nodeId() !== voter) judge.voterLost(voter);
        machine.startDaemon();
      });
    },
  },
  {
    name: "records damaged",
    weight: 2,
    strike({ chance, history, judge }, machine, pass) {
      const disk = machine.disk();
      for (let left = 1 + chance.below(3); left > 0; left -= 1) {
        const table = chance.pick(["task", "register", "journal"] as const);
        const keys = disk.rows(table).map(([key]) => key);
        if (keys.length === 0) continue;
        const key = chance.pick(keys);
        disk.damage(table, key);
        judge.damaged(machine.nodeId(), table, key.slice(0, taskIdLength) as TaskId);
        history.hasLostRuns ||= table === "journal";
      }
      // In memory all is well: it shows when the disk is read.
      machine.killDaemon();
      pass(100, 10_000, machine.startDaemon);
    },
  },
  {
    name: "disk full",
    weight: 5,
    strike({ chance }, machine, pass) {
      const disk = machine.disk();
      disk.fault = { isWritten: chance.holds(0.5), isUnreadable: chance.holds(0.3) };
      pass(100, 20_000, () => {
        disk.fault = undefined;
      });
    },
  },
  {
    name: "disk short",
    weight: 4,
    strike(_world, machine, pass) {
      machine.setFreeBytes(2 ** 20);
      pass(3_000, 60_000, () => machine.setFreeBytes(hostStatus.disk.freeBytes));
    },
  },
  {
    name: "disk slow",
    weight: 3,
    strike({ chance }, machine, pass) {
      const disk = machine.disk();
      disk.slowness = 2 + chance.below(100);
      pass(100, 10_000, () => {
        disk.slowness = 1;
      });
    },
  },
  {
    name: "keeper killed",
    weight: 2,
    strike({ history }, machine) {
      history.hasLostRuns = true;
      machine.keeper().kill();
    },
  },
  {
    name: "keeper refuses",
    weight: 2,
    strike(_world, machine, pass) {
      const keeper = machine.keeper();
      keeper.isRefusing = true;
      pass(100, 10_000, () => {
        keeper.isRefusing = false;
      });
    },
  },
  {
    name: "clock set",
    weight: 3,
    strike({ chance }, { clock }) {
      const mostMs = chance.pick([100, 5_000, 3_600_000]);
      clock.set((chance.float() * 2 - 1) * mostMs);
    },
  },
];

function loseDisk({ history, judge }: World, machine: Machine): void {
  history.hasLostRuns = true;
  history.disksLost += 1;
  machine.cutPower();
  const voter = machine.nodeId();
  machine.loseDisk();
  judge.voterLost(voter);
}

/** At least half of the machines lose their disks at once, but never all. */
export function loseMajority(world: World): void {
  const { chance, history, machines } = world;
  const spared = 1 + chance.below(Math.max(1, Math.floor(machines.length / 2)));
  for (const machine of chance.shuffled(machines).slice(spared)) loseDisk(world, machine);
  history.isRecovering = true;
  // A damaged copy may now be the last one.
  for (const { disk, nodeId } of machines) {
    for (const id of disk().damagedKeys("task"))
      world.judge.damaged(nodeId(), "task", id as TaskId);
  }
}
