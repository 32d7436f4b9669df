import type { Value } from "../../core/register/value.ts";
import { whyLeased, whyOwnerAway } from "../../core/task/lost-owner.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import { damagedVote } from "../consensus/decisions.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import type { EngineContext } from "../context.ts";

/** Why nothing can be decided about a task now, its end included; undefined where all is well. */
export function heldReason(context: EngineContext, record: TaskRecord): string | undefined {
  const { members, votes, options, pendingSubmissions } = context;
  const pending = pendingSubmissions.reasonFor(record.id);
  if (pending !== undefined) return pending;
  if (
    isOnlyVoter(options.nodeId, record) &&
    votes.get(record.id, record.chain.length - 1) === undefined
  )
    return damagedVote;
  const { value } = record.decided;
  const undecided = members.whyUndecided(votersOf(record));
  return value.phase === "CLAIMED" ? whyClaimHeld(context, record, value, undecided) : undecided;
}

/** `undecided` is why its voters can't decide, if they can't. */
function whyClaimHeld(
  { members, options, session }: EngineContext,
  { decided: { spec }, ended }: TaskRecord,
  { n, owner, stop }: Extract<Value, { phase: "CLAIMED" }>,
  undecided: string | undefined,
): string | undefined {
  if (owner === options.nodeId && session.storeProblem !== undefined) return session.storeProblem;
  const awayMs = members.awayMs(owner);
  if (awayMs === undefined && members.isStoreless(owner))
    return whyStoreless(members.nameOf(owner));
  if (awayMs === undefined && ended[n] !== undefined) return undecided ?? whyLeased(n, stop);
  if (awayMs === undefined || members.find(owner) === undefined) return undecided;
  // Whether it runs again, or is skipped, is up to its voters.
  if (spec.onLost !== "hold" && undecided !== undefined) return undecided;
  return whyOwnerAway({ node: members.nameOf(owner), awayMs, onLost: spec.onLost, stop });
}

function whyStoreless(node: string): string {
  return `${node} can't store anything now; how the task ends is known once it can`;
}
