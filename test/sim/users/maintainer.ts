import type { Machine } from "../host/machine.ts";
import type { Scene } from "../scene.ts";

/**
 * An operator who changes the cluster as the commands advise, and takes each step as soon as the
 * previous one returns. `via` is the node that receives the commands.
 */
export interface Maintainer {
  /** Drains, stops and removes the machines one by one. */
  readonly drain: (machines: readonly Machine[], via: Machine) => Promise<void>;
  /** Evacuates the machines together, and cuts their power as soon as that is reported as safe. */
  readonly evacuate: (machines: readonly Machine[], via: Machine) => Promise<void>;
  /** Starts a machine that was removed as a new node, and waits until it is ready. */
  join(machine: Machine): Promise<void>;
}

const pollEveryMs = 50;
const patienceMs = 60_000;

export function createMaintainer({ world, ask, pass }: Scene): Maintainer {
  async function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = world.timeline.now() + patienceMs;
    while (world.judge.finding() === undefined && !(await isDone())) {
      if (world.timeline.now() > deadline) throw new Error(`timed out waiting until ${what}`);
      await pass(pollEveryMs);
    }
  }

  async function remove(machine: Machine, via: Machine): Promise<void> {
    const id = machine.nodeId();
    machine.cutPower();
    await until(`${machine.name} is seen as stopped`, async () => {
      const { state } = await ask(via, (control) => control.node(id));
      return state === "dead" || state === "left";
    });
    await ask(via, (control) => control.removeNode(id));
    world.trace.count(via.name, "rm node", () => id);
    machine.loseDisk();
  }

  return {
    async drain(machines, via) {
      for (const machine of machines) {
        await ask(via, (control) => control.drain(machine.nodeId()));
        machine.stopDaemon(false);
        await until(`${machine.name} has stopped`, () => !machine.hasDaemon());
        await remove(machine, via);
      }
    },
    async evacuate(machines, via) {
      const ids = machines.map((machine) => machine.nodeId());
      await ask(via, (control) => control.evacuate(ids));
      await until(`${ids.join()} are safe to remove`, async () => {
        const all = await ask(via, (control) =>
          Promise.all(ids.map((id) => control.evacuationProgress(id))),
        );
        return all.every(({ isSafe }) => isSafe);
      });
      for (const machine of machines) machine.cutPower();
      for (const machine of machines) await remove(machine, via);
    },
    async join(machine) {
      machine.restorePower();
      machine.startDaemon();
      await until(`${machine.name} is ready`, async () => {
        return machine.isServing() && ask(machine, async (control) => control.status().ready);
      });
      const running = world.machines.filter((other) => other !== machine && other.hasDaemon());
      await until(`${machine.name} is connected to all nodes`, async () => {
        const nodes = await ask(machine, (control) => control.nodes());
        return nodes.filter(({ evidence }) => evidence === "heard").length === running.length;
      });
    },
  };
}
