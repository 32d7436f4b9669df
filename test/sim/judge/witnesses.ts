import type { NodeId } from "../../../src/core/ids.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import { type Cluster, hasMet, holderOf } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import type { SeenRun, TaskFacts } from "./task-facts.ts";

/**
 * Knows which nodes have stored each claim. A takeover syncs with all remaining nodes, so it may
 * repeat an attempt only if none of those is left.
 */
export interface Witnesses {
  /** Call this only while the record has a quorum: later, a takeover may have come first. */
  stored(machine: Machine, record: TaskRecord): void;
  /** The runs of a task without a quorum that `starter` must still know of. */
  rememberedRuns(facts: TaskFacts, starter: Machine): SeenRun[];
}

export function createWitnesses(cluster: Cluster): Witnesses {
  /** By task: the latest attempt that each node has stored. */
  const attempts = new Map<string, Map<NodeId, number>>();
  const wellKnown = new Set<NodeId>();

  /** A takeover cannot ask a node that only the lost ones had heard of. */
  function isWellKnown(machine: Machine): boolean {
    const knowsIt = (other: Machine): boolean =>
      other === machine || hasMet(other, machine) || other.disk().rows("member").length <= 1;
    if (!wellKnown.has(machine.nodeId()) && cluster.machines.every(knowsIt))
      wellKnown.add(machine.nodeId());
    return wellKnown.has(machine.nodeId());
  }

  function remembers(node: NodeId, id: string): boolean {
    return holderOf(cluster, node)?.disk().wasDamaged("task", id) === false;
  }

  return {
    stored(machine, { id, decided }) {
      if (decided.value.n === 0 || !isWellKnown(machine)) return;
      attempts.set(id, (attempts.get(id) ?? new Map()).set(machine.nodeId(), decided.value.n));
    },
    rememberedRuns({ id, runs }, starter) {
      const known = [...(attempts.get(id) ?? [])].filter(([node]) => remembers(node, id));
      const latest = Math.max(0, ...known.map(([, attempt]) => attempt));
      const isRemembered = ({ attempt, node, isAfterQuorum }: SeenRun): boolean => {
        if (isAfterQuorum) return remembers(node, id);
        return attempt <= latest || (node === starter.nodeId() && remembers(node, id));
      };
      // Removing a node says that it runs nothing, although a machine that lost its key may.
      const asKnown = (run: SeenRun): SeenRun =>
        holderOf(cluster, run.node) ? run : { ...run, end: run.end ?? "cut" };
      return runs.filter(isRemembered).map(asKnown);
    },
  };
}
