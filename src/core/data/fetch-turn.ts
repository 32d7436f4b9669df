// When a node fetches the data of waiting tasks. Each node decides for itself, and a wrong decision
// costs only time or a spare copy. @see docs/protocol.md#data-before-the-claim

import type { NodeId } from "../ids.ts";

/** A node that could run the tasks if it had their data. */
export interface DataSite {
  readonly id: NodeId;
  readonly state: "has" | "fetching" | "lacks";
  /** How many of the tasks could start there now. */
  readonly places: number;
  /** Its places must first be freed by preemption. */
  readonly hasVictims?: boolean;
}

/** Waiting tasks that need the same data and the same kind of node. */
export interface Demand {
  readonly tasks: number;
  /** More than 1 for a gang. */
  readonly nodesNeeded: number;
  /** Since the first of them has been able to start. */
  readonly waitedMs: number;
  /** Since then, or since a node was last seen fetching their data. */
  readonly quietMs: number;
}

/** A node that has the data and a free place claims within this time. */
const holdersFirstMs = 1_000;
/** A node whose turn it is announces its transfer within this time, or is passed over. */
const turnMs = 5_000;
/** From this wait on, one more busy node gets the data each time the wait has doubled. */
const widenAfterMs = 60_000;

/** `sites` are in an order on which all nodes agree, which decides between equal ones. */
export function isTurnToFetch(self: NodeId, sites: readonly DataSite[], demand: Demand): boolean {
  const { tasks, nodesNeeded, waitedMs, quietMs } = demand;
  const holders = sites.filter(({ state }) => state === "has").length;
  if (holders >= nodesNeeded && waitedMs < holdersFirstMs) return false;
  const lacking = sites
    .filter(({ state }) => state === "lacks")
    .toSorted((a, b) => b.places - a.places || Number(!b.hasVictims) - Number(!a.hasVictims));
  const rank = lacking.findIndex(({ id }) => id === self);
  const own = lacking[rank];
  if (own === undefined) return false;
  const coming = [
    ...sites.filter(({ state }) => state === "fetching"),
    ...lacking.slice(0, rank).slice(Math.floor(quietMs / turnMs)),
  ];
  // Other tasks have found the holders busy, but a gang may only lack further nodes.
  const ready = holders < nodesNeeded ? holders : 0;
  const served = coming.reduce((sum, { places }) => sum + places, ready);
  if (served >= tasks) return false;
  if (own.places > 0) return true;
  // Nobody knows which busy node will be free first.
  const doublings = Math.max(0, Math.floor(Math.log2(waitedMs / widenAfterMs)) + 1);
  return holders + coming.length < tasks + doublings;
}
