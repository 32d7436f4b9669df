import type { NodeId } from "../ids.ts";
import { isConnected } from "./contact.ts";
import { gossip } from "./gossip.ts";
import type { Errand, Membership, MembershipEffect, MembershipStep } from "./state.ts";

/** The asker waits 500 ms and more; it is to know in time that its helper is well. */
const errandMs = 400;

/** Pings a member for a node that does not hear it. */
export function runErrand(
  state: Membership,
  asker: NodeId,
  { number, target }: Pick<Errand, "number" | "target">,
  now: number,
): MembershipStep {
  const errand = { target, number, endsAt: now + errandMs };
  if (!isConnected(state, target)) return [state, [report(asker, errand, "unheard")]];
  const errands = new Map(state.errands).set(asker, errand);
  // Its pong says nothing about a ping of this node's own, which are numbered from 1.
  const [next, rumours] = gossip({ ...state, errands }, target, []);
  return [next, [{ kind: "send", to: target, message: { kind: "ping", number: 0, rumours } }]];
}

/** Tells those who asked that this member was heard just now. */
export function reportHeard(state: Membership, target: NodeId): MembershipStep {
  return endErrands(state, "heard", (errand) => errand.target === target);
}

/** Tells them that nothing was heard in time. */
export function reportUnheard(state: Membership, now: number): MembershipStep {
  return endErrands(state, "unheard", ({ endsAt }) => endsAt <= now);
}

/** When the next errand is over; infinity where there is none. */
export function nextEndOfErrand({ errands }: Membership): number {
  return Math.min(...[...errands.values()].map(({ endsAt }) => endsAt));
}

function endErrands(
  state: Membership,
  kind: "heard" | "unheard",
  isOver: (errand: Errand) => boolean,
): MembershipStep {
  const over = [...state.errands].filter(([, errand]) => isOver(errand));
  if (over.length === 0) return [state, []];
  const errands = new Map(state.errands);
  for (const [asker] of over) errands.delete(asker);
  return [{ ...state, errands }, over.map(([asker, errand]) => report(asker, errand, kind))];
}

function report(
  to: NodeId,
  { number, target }: Errand,
  kind: "heard" | "unheard",
): MembershipEffect {
  return { kind: "send", to, message: { kind, number, target } };
}
