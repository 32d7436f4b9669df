import { sameData } from "../compare.ts";
import type { NodeId } from "../ids.ts";
import { broadcastUpdates, enqueueGossip, isForwarded } from "./gossip.ts";
import { changedKeys } from "./layered-map.ts";
import type { Known, Membership, MembershipEffect, MembershipStep } from "./state.ts";

/**
 * Derives the effects of a step: queues gossip, opens or closes connections, and notifies the
 * engine. Changes that this node detected, and changes to its own entry, are broadcast immediately.
 * If `isSecondHand`, the sender has already broadcast the others, so they are only piggybacked.
 */
export function deriveEffects(
  before: Membership,
  after: Membership,
  isSecondHand: boolean,
): MembershipStep {
  const { self, known, end } = after;
  // Fast path: most steps change no member.
  if (known === before.known && end === undefined) return [after, []];
  const ids = changedKeys(before.known, known).filter((id) =>
    isNew(before.known.get(id), known.get(id)),
  );
  const toBroadcast = isSecondHand
    ? ids.filter((id) => id === self || isForwarded(before, after, id))
    : ids;
  const effects = [
    ...broadcastUpdates(after, toBroadcast),
    ...ids.flatMap((id) => effectsOf(id, before.known.get(id), after)),
  ];
  if (end !== undefined && end !== "left") effects.push({ kind: "disowned", reason: end });
  return [ids.length === 0 ? after : enqueueGossip(after, ids), effects];
}

function isNew(before: Known | undefined, after: Known | undefined): boolean {
  if (after === undefined) return false;
  return isChanged(before, after) || before?.suspicion?.by !== after.suspicion?.by;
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
  // If only the suspicion gained a confirmation, there is nothing to report.
  if (after === undefined || !isChanged(before, after)) return [];
  return [{ kind: "changed", id }, ...(id === self ? [] : connectionEffects(id, before, after))];
}

/** A member that left or was retired is not dialled. For the exceptions, see restore.ts. */
function connectionEffects(
  id: NodeId,
  before: Known | undefined,
  after: Known,
): readonly MembershipEffect[] {
  const { addresses } = after.member;
  if (!shouldDial(after)) return before?.status === after.status ? [] : [{ kind: "abandon", id }];
  const isAlreadyDialled =
    before !== undefined && shouldDial(before) && sameData(before.member.addresses, addresses);
  return isAlreadyDialled ? [] : [{ kind: "seek", id, addresses }];
}

function shouldDial({ status }: Known): boolean {
  return status !== "left" && status !== "retired";
}
