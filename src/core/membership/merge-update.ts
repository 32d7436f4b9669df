import { assert } from "../errors.ts";
import type { NodeId } from "../ids.ts";
import type { Member } from "./member.ts";
import type { MemberUpdate } from "./messages.ts";
import { compareAssertions, isAlive, type MemberAssertion } from "./precedence.ts";
import { addToProbeOrder, pingSoon } from "./probe-order.ts";
import type { DisownedReason, Known, Membership } from "./state.ts";
import { suspectersMax } from "./suspicion.ts";

/**
 * The most that a node doubts itself: it then gives four times the time for each ping. Lifeguard
 * goes up to eight, but a node that was cut off should be of use again soon.
 */
const strainMax = 3;

/** Takes in what another node says of a member, or of this one. */
export function mergeUpdate(state: Membership, update: MemberUpdate, now: number): Membership {
  const { member, status, by } = update;
  if (member.id === state.self) return defend(state, update, now);
  // Who was cut off comes back with everybody dead: that is one more doubt, and no news of a death.
  const isDoubted = status === "dead" && by !== undefined && isAlive(state.known.get(member.id));
  const next = adopt(state, { member, status: isDoubted ? "suspect" : status }, now, by);
  const isSuspect = next !== state && next.known.get(member.id)?.status === "suspect";
  return isSuspect ? pingSoon(next, member.id) : next;
}

/**
 * Takes in a claim where it is greater than what is known; an equal one may confirm a doubt, which
 * `by` have, too.
 */
export function adopt(
  state: Membership,
  claim: MemberAssertion,
  now: number,
  by: readonly NodeId[] = [],
): Membership {
  const { member, status } = claim;
  const known = state.known.get(member.id);
  const order = known === undefined ? 1 : compareAssertions(claim, known);
  if (order < 0) return state;
  if (known !== undefined && order === 0) return confirm(state, known, by);
  const isContinued =
    known !== undefined && known.member.boot === member.boot && isAlive(known) === isAlive(claim);
  const isNewcomer = isAlive(claim) && !isAlive(known) && member.id !== state.self;
  return withKnown(isNewcomer ? addToProbeOrder(state, member.id) : state, {
    member,
    status,
    since: isContinued ? known.since : now,
    ...(by.length === 0 ? {} : { suspicion: { since: now, by } }),
    bytes: JSON.stringify(member).length,
  });
}

/** Replaces what is known of one member. */
export function withKnown(state: Membership, known: Known): Membership {
  return { ...state, known: new Map(state.known).set(known.member.id, known) };
}

/** This node as it describes itself. */
export function ownMember({ known, self }: Membership): Member {
  const own = known.get(self);
  assert(own !== undefined, "a node does not know itself");
  return own.member;
}

/** Raises the incarnation with what is new, so that it replaces all that was said before. */
export function renewSelf(state: Membership, facts: Partial<Member>, now: number): Membership {
  const own = ownMember(state);
  const member = { ...own, ...facts, incarnation: own.incarnation + 1 };
  return adopt(state, { member, status: "alive" }, now);
}

/** Gives the node more reason to doubt itself, or less. */
export function adjustLocalHealth(state: Membership, by: 1 | -1): Membership {
  const strain = Math.min(strainMax, Math.max(0, state.strain + by));
  return strain === state.strain ? state : { ...state, strain };
}

/** Nobody else raises boot and incarnation: a greater one proves another life of this identity. */
function defend(state: Membership, { member, status }: MemberUpdate, now: number): Membership {
  const own = ownMember(state);
  const lead = member.boot - own.boot || member.incarnation - own.incarnation;
  if (status === "retired") return disown(state, "retired");
  if (member.boot > own.boot) return disown(state, "rolled-back");
  if (lead > 0) return disown(state, "cloned");
  // That it had to be refuted is a sign that this node is slow.
  return lead < 0 || status === "alive" ? state : adjustLocalHealth(renewSelf(state, {}, now), 1);
}

function disown(state: Membership, reason: DisownedReason): Membership {
  return { ...state, end: reason };
}

function confirm(state: Membership, known: Known, by: readonly NodeId[]): Membership {
  const { suspicion } = known;
  if (suspicion === undefined) return state;
  const all = [...new Set([...suspicion.by, ...by])].slice(0, suspectersMax);
  if (all.length === suspicion.by.length) return state;
  return withKnown(state, { ...known, suspicion: { ...suspicion, by: all } });
}
