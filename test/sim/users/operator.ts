import type { NodeId } from "../../../src/core/ids.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import type { Machine } from "../host/machine.ts";
import type { World } from "../world.ts";
import type { Client } from "./client.ts";

/** Who looks after the machines, and after held tasks. Asks any node, and does not wait. */
export interface Operator {
  /** Cordons, drains or evacuates some node, or lets it take work again. */
  cordon(): void;
  /** Removes for good what went with its disk or its key, as soon as a node has heard of it. */
  removeLost(): void;
  /** Runs `recover` on some node, with the lost nodes that it has heard of. */
  recover(): void;
  /** Looks for a task that is HELD, and settles it with `--force`. */
  force(): void;
  /** Lets all nodes take work again. */
  uncordonAll(): void;
}

export function createOperator(world: World, client: Client): Operator {
  const { chance, machines, trace } = world;
  /** A write that fails may still reach the disk, which then does not tell what the daemon does. */
  const unconfirmed = new Set<NodeId>();

  function order(verb: keyof typeof nodeOrders, node: NodeId): void {
    const act = (control: Control): Promise<unknown> => nodeOrders[verb](control, node);
    if (verb === "uncordon") unconfirmed.add(node);
    client.ask(chance.pick(machines), [verb, node], act, (_shown, { machine }) => {
      if (verb === "uncordon") unconfirmed.delete(node);
      trace.count(machine.name, verb, () => node);
    });
  }

  return {
    cordon() {
      const machine = chance.pick(machines);
      const verb = isCordoned(machine)
        ? "uncordon"
        : chance.pick(["cordon", "drain", "evacuate"] as const);
      world.history.hasDrained ||= verb === "drain" || verb === "evacuate";
      order(verb, machine.nodeId());
    },
    removeLost() {
      for (const id of machines.flatMap((machine) => machine.lostIds())) {
        const isRemoved = machines.some(
          ({ disk }) => disk().get("member", id)?.status === "retired",
        );
        if (!isRemoved) order("rm node", id);
      }
    },
    recover() {
      const machine = chance.pick(machines);
      const lost = machines
        .flatMap((each) => each.lostIds())
        .filter((id) => machine.disk().get("member", id) !== undefined);
      const act = (control: Control) => control.recover(lost);
      client.ask(machine, ["recover", lost.join()], act, () => {
        trace.count(machine.name, "recover", () => lost.join());
      });
    },
    force() {
      const page = { limit: 20, offset: 0, newestFirst: true };
      const list = (control: Control) => control.list({ states: ["HELD"] }, page);
      client.ask(chance.pick(machines), ["list", "held"], list, (held, { machine }) => {
        if (held.length > 0) settle(world, client, machine, chance.pick(held));
      });
    },
    uncordonAll() {
      for (const machine of machines) {
        const node = machine.nodeId();
        if (isCordoned(machine) || unconfirmed.has(node)) order("uncordon", node);
      }
    },
  };
}

const nodeOrders = {
  cordon: (control: Control, node: NodeId) => control.cordon(node, true),
  uncordon: (control: Control, node: NodeId) => control.cordon(node, false),
  drain: (control: Control, node: NodeId) => control.drain(node),
  evacuate: (control: Control, node: NodeId) => control.evacuate([node]),
  "rm node": (control: Control, node: NodeId) => control.removeNode(node),
};

const forcedOrders = {
  cancel: (control: Control, id: string) => control.cancel(id, true),
  rm: (control: Control, id: string) => control.remove(id, true),
  retry: (control: Control, id: string) => control.retry(id, "operator", true),
};

function isCordoned({ disk }: Machine): boolean {
  return disk().get("meta", "cordoned") === 1;
}

function settle(world: World, client: Client, machine: Machine, task: TaskView): void {
  const { chance, judge, trace } = world;
  const verb = chance.pick(["cancel", "rm", "retry"] as const);
  const facts = judge.tasks.of(task.id);
  facts.isForceAsked = true;
  facts.isStopAsked = true;
  // Nothing stays of a submission that is given up while it waits for its key.
  facts.isRemovalAsked ||= verb === "rm" || machine.disk().get("pending", task.id) !== undefined;
  client.ask(
    machine,
    [`${verb} --force`, task.id],
    (control) => forcedOrders[verb](control, task.id),
    (_shown, question) => trace.count(machine.name, question.verb, () => task.id),
  );
}
