import type { Value } from "../../core/register/value.ts";
import { whyLeased, whyOwnerAway } from "../../core/task/lost-owner.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { damagedVote } from "../consensus/decisions.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";

interface HeldReasonDeps {
  readonly options: EngineOptions;
  readonly session: Session;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly votes: Votes;
}

/** Why nothing can be decided about a task now, its end included; undefined where all is well. */
export function heldReason(deps: HeldReasonDeps, record: TaskRecord): string | undefined {
  const { members, votes, options, pendingSubmissions } = deps;
  const pending = pendingSubmissions.reasonFor(record.id);
  if (pending !== undefined) return pending;
  if (
    isOnlyVoter(options.nodeId, record) &&
    votes.get(record.id, record.chain.length - 1) === undefined
  )
    return damagedVote;
  const { value } = record.decided;
  const undecided = members.whyUndecided(votersOf(record));
  return value.phase === "CLAIMED" ? whyClaimHeld(deps, record, value, undecided) : undecided;
}

/** `undecided` is why its voters can't decide, if they can't. */
function whyClaimHeld(
  { members, options, session }: HeldReasonDeps,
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
