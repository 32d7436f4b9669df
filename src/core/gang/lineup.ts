// Which of the waiting gangs the planner gets to see. @see docs/protocol.md#gangs

import type { NodeId, TaskId } from "../ids.ts";
import { comparePick, type WaitingTask } from "../placement/ready-queue.ts";

/** A gang that waits to start. */
export interface Contender extends Pick<WaitingTask, "id" | "priority" | "createdAt"> {
  readonly size: number;
  readonly pool: string | undefined;
  /** Whether `gpus_per_owner` leaves its owner too little for it. */
  readonly isCapped: boolean;
  /** The live nodes that could run a member. */
  readonly eligible: readonly NodeId[];
  /** How many more are restarting. */
  readonly returning: number;
  /** How many of the eligible nodes have claimed one. */
  readonly claimed: number;
}

/** Only a gang that is `assembling` gets permits, kept room or claims. */
export type Standing =
  | { readonly kind: "too-few"; readonly eligible: number }
  /** These two occur only in a pool. */
  | { readonly kind: "capped" }
  | { readonly kind: "behind"; readonly gang: TaskId }
  /** It may use `nodes`, of which some have `claimed` a member. */
  | { readonly kind: "assembling"; readonly nodes: readonly NodeId[]; readonly claimed: number };

/** The gangs of a pool collect their permits one after another, or each could get only some. */
export function lineUp(gangs: readonly Contender[]): ReadonlyMap<TaskId, Standing> {
  const standings = new Map<TaskId, Standing>();
  const firstInPool = new Map<string | undefined, TaskId>();
  // One with a claim has all its permits, and would have to give its nodes back.
  const line = gangs.toSorted(
    (a, b) => Math.sign(b.claimed) - Math.sign(a.claimed) || comparePick(a, b),
  );
  for (const gang of line) {
    const { id, pool, size, claimed } = gang;
    const standing = standingOf(gang, firstInPool.get(pool));
    standings.set(id, standing);
    if (pool !== undefined && standing.kind === "assembling" && claimed < size)
      firstInPool.set(pool, id);
  }
  return standings;
}

function standingOf(gang: Contender, rival: TaskId | undefined): Standing {
  const { size, pool, isCapped, eligible, returning, claimed } = gang;
  // Other tasks would fill the room that has been kept for it, perhaps for days.
  if (eligible.length + returning < size) return { kind: "too-few", eligible: eligible.length };
  if (pool !== undefined && isCapped) return { kind: "capped" };
  if (rival !== undefined) return { kind: "behind", gang: rival };
  return { kind: "assembling", nodes: eligible.toSorted(), claimed };
}

export function describeNodes(count: number): string {
  return count === 1 ? "1 node" : `${count} nodes`;
}

export function describeTooFew(size: number, eligible: number): string {
  const found = eligible === 0 ? "no live node" : `only ${eligible}`;
  return `the gang needs ${describeNodes(size)}, but ${found} can run it`;
}
