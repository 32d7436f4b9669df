// Which gangs may reserve which nodes. Earlier gangs come first, and take nodes from later ones
// that have not started: wound-wait (Rosenkrantz, Stearns and Lewis, 1978).

import type { NodeId, TaskId } from "../ids.ts";
import { comparePick, type WaitingTask } from "../placement/ready-queue.ts";

/** A gang that waits to start. */
export interface Contender extends Omit<WaitingTask, "owner"> {
  readonly size: number;
  /** Gangs of one pool compete for its permits, even on different nodes. */
  readonly pool: string | undefined;
  /** Set if `gpus_per_owner` applies. Gangs of one owner compete for it in the same way. */
  readonly cappedOwner?: string | undefined;
  /** The live nodes that could run a member. */
  readonly eligible: readonly NodeId[];
  /** By rank, the nodes that have claimed its members. */
  readonly holders: readonly (NodeId | undefined)[];
}

/** Only a gang that is `assembling` holds any slot. */
export type Standing =
  | { readonly kind: "too-few"; readonly eligible: number }
  | { readonly kind: "behind"; readonly gang: TaskId }
  /** It may use `nodes`, which are sorted, and has `reserved` of them. */
  | { readonly kind: "assembling"; readonly nodes: readonly NodeId[]; readonly reserved: number };

export function lineUp(gangs: readonly Contender[]): ReadonlyMap<TaskId, Standing> {
  const standings = new Map<TaskId, Standing>();
  const wantedBy = new Map<NodeId, TaskId>();
  const firstByLimit = new Map<string, TaskId>();
  for (const gang of gangs.toSorted(comparePick)) {
    const [rival] = limitsOf(gang).flatMap((limit) => firstByLimit.get(limit) ?? []);
    const standing = standingOf(gang, wantedBy, rival);
    standings.set(gang.id, standing);
    const wanted = wantedNodes(gang, standing);
    for (const limit of limitsOf(gang)) {
      if (wanted.length > 0 && !firstByLimit.has(limit)) firstByLimit.set(limit, gang.id);
    }
    for (const node of wanted) {
      if (!wantedBy.has(node)) wantedBy.set(node, gang.id);
    }
  }
  return standings;
}

function limitsOf({ pool, cappedOwner }: Contender): readonly string[] {
  return [
    ...(pool === undefined ? [] : [`pool ${pool}`]),
    ...(cappedOwner === undefined ? [] : [`owner ${cappedOwner}`]),
  ];
}

function standingOf(
  { size, eligible, holders }: Contender,
  wantedBy: ReadonlyMap<NodeId, TaskId>,
  rival: TaskId | undefined,
): Standing {
  if (eligible.length < size) return { kind: "too-few", eligible: eligible.length };
  if (rival !== undefined) return { kind: "behind", gang: rival };
  const nodes = eligible.filter((node) => !wantedBy.has(node)).toSorted();
  const [gang] = eligible.flatMap((node) => wantedBy.get(node) ?? []);
  if (gang !== undefined && nodes.length < size) return { kind: "behind", gang };
  const reserved = nodes.filter((node) => holders.includes(node)).length;
  return { kind: "assembling", nodes, reserved };
}

/** A gang that waits its turn wants its nodes too, so that smaller gangs do not starve it. */
function wantedNodes({ size, eligible, holders }: Contender, standing: Standing) {
  if (standing.kind === "too-few") return [];
  if (standing.kind === "behind") return eligible;
  return standing.reserved === size ? [] : eligible.filter((node) => !holders.includes(node));
}

/**
 * The one rank that `self` may claim. Each node starts its search at another rank, so that claims
 * rarely collide. `isOpen` is by rank.
 */
export function rankFor(
  self: NodeId,
  nodes: readonly NodeId[],
  isOpen: readonly boolean[],
): number | undefined {
  if (!nodes.includes(self)) return undefined;
  const next = isOpen.indexOf(true, nodes.indexOf(self) % isOpen.length);
  const rank = next < 0 ? isOpen.indexOf(true) : next;
  return rank < 0 ? undefined : rank;
}

export function describeNodes(count: number): string {
  return count === 1 ? "1 node" : `${count} nodes`;
}

export function describeTooFew(size: number, eligible: number): string {
  const found = eligible === 0 ? "no live node" : `only ${eligible}`;
  return `the gang needs ${describeNodes(size)}, but ${found} can run it`;
}
