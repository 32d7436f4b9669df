import type { NodeId } from "../../core/ids.ts";
import { quorum } from "../../core/register/value.ts";

/**
 * The voters other than `self`, and how many of them are needed for a quorum. If `self` is a voter,
 * its own vote counts towards the quorum.
 */
export function otherVoters(
  self: NodeId,
  voters: readonly NodeId[],
): { readonly others: readonly NodeId[]; readonly needed: number } {
  const others = voters.filter((voter) => voter !== self);
  const ownVotes = voters.length - others.length;
  return { others, needed: quorum(voters.length) - ownVotes };
}
