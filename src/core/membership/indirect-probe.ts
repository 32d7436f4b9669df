import type { NodeId } from "../ids.ts";
import { isConnected } from "./contact.ts";
import { gossip } from "./gossip.ts";
import type { IndirectProbe, Membership, MembershipEffect, MembershipStep } from "./state.ts";

/** The asker waits 500 ms and more; it is to know in time that its helper is well. */
const indirectProbeMs = 400;

/** Pings a member for a node that does not hear it. */
export function probeIndirectly(
  state: Membership,
  asker: NodeId,
  { number, target }: Pick<IndirectProbe, "number" | "target">,
  now: number,
): MembershipStep {
  const probe = { target, number, endsAt: now + indirectProbeMs };
  if (!isConnected(state, target)) return [state, [report(asker, probe, "unheard")]];
  const indirectProbes = new Map(state.indirectProbes).set(asker, probe);
  // Its pong says nothing about a ping of this node's own, which are numbered from 1.
  const [next, rumours] = gossip({ ...state, indirectProbes }, target, []);
  return [next, [{ kind: "send", to: target, message: { kind: "ping", number: 0, rumours } }]];
}

/** Tells those who asked that this member was heard just now. */
export function reportHeard(state: Membership, target: NodeId): MembershipStep {
  return endIndirectProbes(state, "heard", (probe) => probe.target === target);
}

/** Tells them that nothing was heard in time. */
export function reportUnheard(state: Membership, now: number): MembershipStep {
  return endIndirectProbes(state, "unheard", ({ endsAt }) => endsAt <= now);
}

/** When the next errand is over; infinity where there is none. */
export function nextIndirectProbeEnd({ indirectProbes }: Membership): number {
  return Math.min(...[...indirectProbes.values()].map(({ endsAt }) => endsAt));
}

function endIndirectProbes(
  state: Membership,
  kind: "heard" | "unheard",
  isOver: (probe: IndirectProbe) => boolean,
): MembershipStep {
  const over = [...state.indirectProbes].filter(([, probe]) => isOver(probe));
  if (over.length === 0) return [state, []];
  const indirectProbes = new Map(state.indirectProbes);
  for (const [asker] of over) indirectProbes.delete(asker);
  return [{ ...state, indirectProbes }, over.map(([asker, probe]) => report(asker, probe, kind))];
}

function report(
  to: NodeId,
  { number, target }: IndirectProbe,
  kind: "heard" | "unheard",
): MembershipEffect {
  return { kind: "send", to, message: { kind, number, target } };
}
