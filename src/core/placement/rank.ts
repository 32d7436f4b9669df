import { canonicalText } from "../canonical.ts";
import type { Hash, NodeId, TaskId } from "../ids.ts";

/**
 * The zero-based rank of `self` among `members` for one task, by rendezvous hashing (Thaler and
 * Ravishankar, 1998). Equal nodes therefore share tasks evenly and agree on which tries first. The
 * rank only reduces contention; the register is what makes a claim safe.
 */
export function rankOf(hash: Hash, id: TaskId, self: NodeId, members: readonly NodeId[]): number {
  if (members.length <= 1) return 0;
  const own = weight(hash, id, self);
  return members.filter((member) => member !== self && weight(hash, id, member) < own).length;
}

/** The members in rank order for one task or upload. Every node computes the same order. */
export function rendezvousOrder(
  hash: Hash,
  id: string,
  members: readonly NodeId[],
): readonly NodeId[] {
  const weights = new Map(members.map((member) => [member, weight(hash, id, member)]));
  const weightOf = (member: NodeId): string => weights.get(member) ?? "";
  return members.toSorted((a, b) => (weightOf(a) < weightOf(b) ? -1 : 1));
}

function weight(hash: Hash, id: string, node: NodeId): string {
  return hash(canonicalText(["rank", id, node])).slice(0, 16) + node;
}
