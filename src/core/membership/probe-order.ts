import type { NodeId } from "../ids.ts";
import { isConnected } from "./contact.ts";
import { isAlive } from "./precedence.ts";
import { scattered, shuffled } from "./shuffled.ts";
import type { Membership } from "./state.ts";

/** Who is left to be pinged in this round; where nobody is, all in a new order. */
export function shuffleProbeOrder(state: Membership): readonly NodeId[] {
  const left = state.probeOrder.filter((id) => isPinged(state, id));
  if (left.length > 0) return left;
  const all = [...new Set([...state.known.keys(), ...state.contacts.keys()])];
  return shuffled(
    all.filter((id) => isPinged(state, id)),
    state.seed + state.period.number,
  );
}

/**
 * Lets a newcomer into the round that is under way, anywhere: in the next one it would come up at
 * all nodes at about the same time, and its death be noticed late.
 */
export function addToProbeOrder(state: Membership, id: NodeId): Membership {
  const { probeOrder, seed, known } = state;
  const place = scattered(seed + known.size) % (probeOrder.length + 1);
  return { ...state, probeOrder: probeOrder.toSpliced(place, 0, id) };
}

/** Pings this member next: others suspect it and need a second word, or its stream was lost. */
export function pingSoon(state: Membership, id: NodeId): Membership {
  return { ...state, probeOrder: [id, ...state.probeOrder.filter((other) => other !== id)] };
}

/** Whoever is believed alive, and whoever else has a stream: it may be wrongly held for dead. */
function isPinged(state: Membership, id: NodeId): boolean {
  const known = state.known.get(id);
  if (id === state.self || known?.status === "left" || known?.status === "retired") return false;
  return isAlive(known) || isConnected(state, id);
}
