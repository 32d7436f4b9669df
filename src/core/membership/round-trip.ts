// Probe timeouts follow the round trip to the peer (docs/protocol.md#failure-detection).
import type { NodeId } from "../ids.ts";
import type { Contact, Membership } from "./state.ts";

/** Limits how long a peer that was slow can delay the detection of its failure. */
const roundTripMsMax = 1_000;

/**
 * Records a round trip. A pair of nodes measures only one in each round of probes, too few for a
 * moving average to forget an outlier. The shorter of the last two ignores a single one.
 */
export function measured(
  contact: Contact | undefined,
  rttMs: number,
): Pick<Contact, "rttMs" | "usualRttMs"> {
  return { rttMs, usualRttMs: Math.min(rttMs, contact?.rttMs ?? rttMs, roundTripMsMax) };
}

/** Long enough for a ping, its pong, and one TCP retransmission of either. */
export function directProbeMs(state: Membership, target: NodeId): number {
  return 3 * roundTripMs(state, target);
}

/** Long enough to reach a helper, for its direct probe, and for its report. */
export function indirectProbeMs(state: Membership, nodes: readonly NodeId[]): number {
  return 4 * Math.max(...nodes.map((id) => roundTripMs(state, id)));
}

/** A peer that has not answered a ping yet may be as far away as any other. */
export function roundTripMs({ contacts }: Membership, peer: NodeId): number {
  const own = contacts.get(peer)?.usualRttMs;
  if (own !== undefined) return own;
  let longest = 0;
  for (const { isConnected, usualRttMs = 0 } of contacts.values()) {
    if (isConnected) longest = Math.max(longest, usualRttMs);
  }
  return longest;
}
