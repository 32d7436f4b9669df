import { assert } from "../errors.ts";
import type { NodeId } from "../ids.ts";
import { withKnown } from "./known.ts";
import type { Member } from "./member.ts";
import type { MemberUpdate } from "./messages.ts";
import { compareAssertions, isAlive, type MemberAssertion } from "./precedence.ts";
import { addToProbeOrder, pingSoon } from "./probe-order.ts";
import type { DisownedReason, Known, Membership } from "./state.ts";
import { suspectersMax } from "./suspicion.ts";

/**
 * Cap on the local health multiplier, at which probes get four times as long. Lifeguard goes up to
 * eight, but a node should recover quickly after a partition.
 */
const strainMax = 3;

/** Merges a gossiped update about any member, including this node. */
export function mergeUpdate(state: Membership, update: MemberUpdate, now: number): Membership {
  const { member, status, by } = update;
  if (member.id === state.self) return refute(state, update, now);
  // A node returning from a partition reports everyone dead. Count that only as a suspicion.
  const isOnlySuspected =
    status === "dead" && by !== undefined && isAlive(state.known.get(member.id));
  const next = adopt(state, { member, status: isOnlySuspected ? "suspect" : status }, now, by);
  const isSuspect = next !== state && next.known.get(member.id)?.status === "suspect";
  return isSuspect ? pingSoon(next, member.id) : next;
}

/**
 * Applies an assertion if it supersedes the known one. If the two are equal, the nodes in `by`
 * count as confirmations of the suspicion.
 */
export function adopt(
  state: Membership,
  assertion: MemberAssertion,
  now: number,
  by: readonly NodeId[] = [],
): Membership {
  const { member, status } = assertion;
  const known = state.known.get(member.id);
  const order = known === undefined ? 1 : compareAssertions(assertion, known);
  if (order < 0) return state;
  if (known !== undefined && order === 0) return confirm(state, known, by);
  const isContinued =
    known !== undefined &&
    known.member.boot === member.boot &&
    isAlive(known) === isAlive(assertion);
  const isNewcomer = isAlive(assertion) && !isAlive(known) && member.id !== state.self;
  return withKnown(isNewcomer ? addToProbeOrder(state, member.id) : state, {
    member,
    status,
    since: isContinued ? known.since : now,
    ...(by.length === 0 ? {} : { suspicion: { since: now, by } }),
    bytes: JSON.stringify(member).length,
  });
}

export function ownMember({ known, self }: Membership): Member {
  const own = known.get(self);
  assert(own !== undefined, "a node does not know itself");
  return own.member;
}

/** Applies `facts` and increments the incarnation, which supersedes all earlier assertions. */
export function renewSelf(state: Membership, facts: Partial<Member>, now: number): Membership {
  const own = ownMember(state);
  const member = { ...own, ...facts, incarnation: own.incarnation + 1 };
  return adopt(state, { member, status: "alive" }, now);
}

/** Adjusts Lifeguard's local health multiplier: 1 is less healthy, -1 is healthier. */
export function adjustLocalHealth(state: Membership, by: 1 | -1): Membership {
  const localHealth = Math.min(strainMax, Math.max(0, state.localHealth + by));
  return localHealth === state.localHealth ? state : { ...state, localHealth };
}

/**
 * Handles an update about this node, refuting it if needed. Only this node increments its boot and
 * incarnation, so a greater value proves that another process has used its identity.
 */
function refute(state: Membership, { member, status }: MemberUpdate, now: number): Membership {
  const own = ownMember(state);
  const lead = member.boot - own.boot || member.incarnation - own.incarnation;
  if (status === "retired") return disown(state, "retired");
  if (member.boot > own.boot) return disown(state, "rolled-back");
  if (lead > 0) return disown(state, "cloned");
  // Having to refute a suspicion suggests that this node is slow (Lifeguard).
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
