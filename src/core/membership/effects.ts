import { sameData } from "../compare.ts";
import type { NodeId } from "../ids.ts";
import { broadcastUpdates, enqueueGossip } from "./gossip.ts";
import type { Known, Membership, MembershipEffect, MembershipStep } from "./state.ts";

/**
 * What follows from what a step has changed: it becomes news, connections are sought or given up,
 * and the shell is told. What this node found out itself it tells everybody at once, and likewise
 * what is new about itself; `isHearsay` is for the rest, which rides on pings, as others have told
 * it already.
 */
export function deriveEffects(
  before: Membership,
  after: Membership,
  isHearsay: boolean,
): MembershipStep {
  const { self, known, end } = after;
  // Most steps change nothing that is told.
  if (known === before.known && end === undefined) return [after, []];
  const ids = [...known].flatMap(([id, one]) => (isNew(before.known.get(id), one) ? [id] : []));
  const told = isHearsay ? ids.filter((id) => id === self) : ids;
  const effects = [
    ...broadcastUpdates(after, told),
    ...ids.flatMap((id) => effectsOf(id, before.known.get(id), after)),
  ];
  if (end !== undefined && end !== "left") effects.push({ kind: "disowned", reason: end });
  return [ids.length === 0 ? after : enqueueGossip(after, ids), effects];
}

function isNew(before: Known | undefined, after: Known): boolean {
  return (
    before !== after && (isChanged(before, after) || before?.suspicion?.by !== after.suspicion?.by)
  );
}

function isChanged(before: Known | undefined, after: Known): boolean {
  return before?.member !== after.member || before.status !== after.status;
}

function effectsOf(
  id: NodeId,
  before: Known | undefined,
  { self, known }: Membership,
): readonly MembershipEffect[] {
  const after = known.get(id);
  // Otherwise a doubt was confirmed.
  if (after === undefined || !isChanged(before, after)) return [];
  return [{ kind: "changed", id }, ...(id === self ? [] : connectionEffects(id, before, after))];
}

/** Who is gone on purpose is not dialled: it comes back by itself, if it may. */
function connectionEffects(
  id: NodeId,
  before: Known | undefined,
  after: Known,
): readonly MembershipEffect[] {
  const { addresses } = after.member;
  if (!isSought(after)) return before?.status === after.status ? [] : [{ kind: "abandon", id }];
  const isSoughtThere =
    before !== undefined && isSought(before) && sameData(before.member.addresses, addresses);
  return isSoughtThere ? [] : [{ kind: "seek", id, addresses }];
}

function isSought({ status }: Known): boolean {
  return status !== "left" && status !== "retired";
}
