import { isConnected } from "./contact.ts";
import { withKnown } from "./known.ts";
import type { Member } from "./member.ts";
import type { MemberUpdate } from "./messages.ts";
import { sampleOf } from "./shuffled.ts";
import type { Known, Membership, MembershipStep } from "./state.ts";

/** How long to dial members that had left. If a member returns later, it usually dials in. */
const searchMs = 10 * 60_000;
/** `lastsMs` covers a direct dial that times out, and then a relay or the host's name. */
export const briefSearch = { pauseMs: 2 * 60_000, lastsMs: 12_000, membersMax: 4 };

/**
 * Loads the address book. Its members count as dead until they are seen, but that is not gossiped.
 * All except retired members are dialled, because after a whole cluster shuts down each node has
 * the others recorded as `left`. `endSearch` stops dialling those after a while.
 */
export function restore(
  state: Membership,
  rumours: readonly MemberUpdate[],
  now: number,
): MembershipStep {
  const others = rumours.filter(({ member }) => !state.known.has(member.id));
  let next = state;
  for (const update of others) next = withKnown(next, fromAddressBook(state, update, now));
  const toDial = others.filter(({ status }) => status !== "retired");
  return [
    { ...next, searchEndsAt: now + searchMs },
    toDial.map(({ member: { id, addresses } }) => ({ kind: "seek", id, addresses })),
  ];
}

/**
 * Dials the members that left if this node has no peers. They may be unable to dial it when they
 * return, because it is behind NAT or its address has changed.
 */
export function resumeSearch(state: Membership, now: number): MembershipStep {
  if (!isIsolated(state)) return [state, []];
  return [
    { ...state, searchEndsAt: now + searchMs },
    departedMembers(state).map(({ id, addresses }) => ({ kind: "seek", id, addresses })),
  ];
}

/** Stops dialling members that left and have not returned, unless this node has no peers. */
export function endSearch(state: Membership, now: number): MembershipStep {
  if (now < state.searchEndsAt || isIsolated(state)) return [state, []];
  return [
    { ...state, searchEndsAt: Number.POSITIVE_INFINITY, nextSearchAt: now + briefSearch.pauseMs },
    departedMembers(state).map(({ id }) => ({ kind: "abandon", id })),
  ];
}

/**
 * Periodically dials a few permanent members that left. After a restart, a member may be unable to
 * dial any running node, for example because they are all behind one NAT.
 */
export function searchBriefly(state: Membership, now: number): MembershipStep {
  const isSearching = Number.isFinite(state.searchEndsAt);
  if (now < state.nextSearchAt || isSearching || isIsolated(state)) return [state, []];
  const permanent = departedMembers(state).filter(({ temporary }) => temporary === undefined);
  const chosen = sampleOf(permanent, briefSearch.membersMax, state.seed + state.period.number);
  return [
    { ...state, searchEndsAt: now + briefSearch.lastsMs },
    chosen.map(({ id, addresses }) => ({ kind: "seek", id, addresses })),
  ];
}

function isIsolated({ contacts }: Membership): boolean {
  return [...contacts.values()].every((contact) => !contact.isConnected);
}

function departedMembers(state: Membership): readonly Member[] {
  return [...state.known.values()]
    .filter(({ member, status }) => status === "left" && !isConnected(state, member.id))
    .map(({ member }) => member);
}

function fromAddressBook(
  { self }: Membership,
  { status, member }: MemberUpdate,
  now: number,
): Known {
  const bytes = JSON.stringify(member).length;
  const isFinal = status === "left" || status === "retired";
  return isFinal
    ? { status, member, since: now, bytes }
    : { status: "unheard", member, since: now, suspicion: { since: now, by: [self] }, bytes };
}
