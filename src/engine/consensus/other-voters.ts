import type { NodeId } from "../../core/ids.ts";
import { quorum } from "../../core/register/value.ts";

/**
 * The voters but for `self`, and how many of them make a majority, with its own vote where it has
 * one.
 */
export function otherVoters(
  self: NodeId,
  voters: readonly NodeId[],
): { readonly others: readonly NodeId[]; readonly needed: number } {
  const others = voters.filter((voter) => voter !== self);
  const ownVotes = voters.length - others.length;
  return { others, needed: quorum(voters.length) - ownVotes };
}
