import type { NodeId } from "../ids.ts";
import { isConnected } from "./contact.ts";
import { gossip } from "./gossip.ts";
import { directProbeMs } from "./round-trip.ts";
import type { IndirectProbe, Membership, MembershipEffect, MembershipStep } from "./state.ts";

/** Shorter than the requester's wait of at least 500 ms, so that a nack arrives in time. */
const indirectProbeMsMin = 400;

/** Handles SWIM's ping-req (`ping-for`): probes a member on behalf of another node. */
export function probeIndirectly(
  state: Membership,
  requester: NodeId,
  { number, target }: Pick<IndirectProbe, "number" | "target">,
  now: number,
): MembershipStep {
  const timeoutMs = Math.max(indirectProbeMsMin, directProbeMs(state, target));
  const probe = { target, number, endsAt: now + timeoutMs };
  if (!isConnected(state, target)) return [state, [report(requester, probe, "unheard")]];
  const indirectProbes = new Map(state.indirectProbes).set(requester, probe);
  // Direct probes are numbered from 1, so the pong to number 0 cannot be mistaken for one.
  const [next, rumours] = gossip({ ...state, indirectProbes }, target, []);
  return [next, [{ kind: "send", to: target, message: { kind: "ping", number: 0, rumours } }]];
}

/** Sends an ack (`heard`) to each node that requested an indirect probe of `target`. */
export function reportHeard(state: Membership, target: NodeId): MembershipStep {
  return endIndirectProbes(state, "heard", (probe) => probe.target === target);
}

/** Sends Lifeguard's nack (`unheard`) for each indirect probe that has timed out. */
export function reportUnheard(state: Membership, now: number): MembershipStep {
  return endIndirectProbes(state, "unheard", ({ endsAt }) => endsAt <= now);
}

/** The earliest indirect probe deadline; infinity if there is none. */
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
  for (const [requester] of over) indirectProbes.delete(requester);
  return [
    { ...state, indirectProbes },
    over.map(([requester, probe]) => report(requester, probe, kind)),
  ];
}

function report(
  to: NodeId,
  { number, target }: IndirectProbe,
  kind: "heard" | "unheard",
): MembershipEffect {
  return { kind: "send", to, message: { kind, number, target } };
}
