import { isConnected } from "./contact.ts";
import type { MemberUpdate } from "./messages.ts";
import type { Known, Membership, MembershipStep } from "./state.ts";

/** Whoever is back by then is heard of from others, or dials this node itself. */
const searchMs = 10 * 60_000;

/**
 * Takes in the address book. Who is in it counts as dead until heard, but that is told to nobody.
 * All but the retired are sought: where a whole cluster was stopped at once, each has left by the
 * books of the others. Those are given up after a while (`endSearch`).
 */
export function restore(
  state: Membership,
  rumours: readonly MemberUpdate[],
  now: number,
): MembershipStep {
  const others = rumours.filter(({ member }) => !state.known.has(member.id));
  const known = new Map(state.known);
  for (const update of others) known.set(update.member.id, recalled(state, update, now));
  const sought = others.filter(({ status }) => status !== "retired");
  return [
    { ...state, known, searchEndsAt: now + searchMs },
    sought.map(({ member: { id, addresses } }) => ({ kind: "seek", id, addresses })),
  ];
}

/** Gives up who had left and did not come back, unless this node is cut off itself. */
export function endSearch(state: Membership, now: number): MembershipStep {
  const isCutOff = [...state.contacts.values()].every((contact) => !contact.isConnected);
  if (now < state.searchEndsAt || isCutOff) return [state, []];
  const gone = [...state.known.values()].filter(({ member, status }) => {
    return status === "left" && !isConnected(state, member.id);
  });
  return [
    { ...state, searchEndsAt: Number.POSITIVE_INFINITY },
    gone.map(({ member }) => ({ kind: "abandon", id: member.id })),
  ];
}

function recalled({ self }: Membership, { status, member }: MemberUpdate, now: number): Known {
  const bytes = JSON.stringify(member).length;
  const isFinal = status === "left" || status === "retired";
  return isFinal
    ? { status, member, since: now, bytes }
    : { status: "unheard", member, since: now, suspicion: { since: now, by: [self] }, bytes };
}
