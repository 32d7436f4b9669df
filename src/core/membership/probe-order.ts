import type { NodeId } from "../ids.ts";
import { isConnected } from "./contact.ts";
import { isAlive } from "./precedence.ts";
import { scattered, shuffled } from "./shuffled.ts";
import type { Membership } from "./state.ts";

/** The rest of this round from its next target on or, if there is none, all targets reshuffled. */
export function shuffleProbeOrder(state: Membership): readonly NodeId[] {
  const next = state.probeOrder.findIndex((id) => isProbeTarget(state, id));
  if (next >= 0) return state.probeOrder.slice(next);
  const all = [...new Set([...state.known.keys(), ...state.contacts.keys()])];
  return shuffled(
    all.filter((id) => isProbeTarget(state, id)),
    state.seed + state.period.number,
  );
}

/**
 * Inserts a new member at a random position in the current round. If it waited for the next round,
 * all nodes would probe it at about the same time, and its failure would be detected late.
 */
export function addToProbeOrder(state: Membership, id: NodeId): Membership {
  const { probeOrder, seed, known } = state;
  const place = scattered(seed + known.size) % (probeOrder.length + 1);
  return { ...state, probeOrder: probeOrder.toSpliced(place, 0, id) };
}

/** Probes this member next, to confirm a suspicion or because its stream was lost. */
export function pingSoon(state: Membership, id: NodeId): Membership {
  return { ...state, probeOrder: [id, ...state.probeOrder.filter((other) => other !== id)] };
}

/** Probes live members, and any other connected peer, which may be wrongly marked dead. */
function isProbeTarget(state: Membership, id: NodeId): boolean {
  const known = state.known.get(id);
  if (id === state.self || known?.status === "left" || known?.status === "retired") return false;
  return isAlive(known) || isConnected(state, id);
}
