import type { NodeId } from "../../core/ids.ts";
import type { Clock } from "../../ports/clock.ts";

/** How long each peer currently takes to respond. Unlike a probe, this includes its queues. */
export interface ResponseTimes {
  add(peer: NodeId, ms: number): void;
  /** A moving average, or 0 if the peer has not responded lately. */
  recentMs(peer: NodeId): number;
  forget(peer: NodeId): void;
}

/** The weight of a new sample, as in TCP's smoothed round trip (RFC 6298). */
const gain = 1 / 8;
/** An older average says nothing about the present load. */
const validMs = 2_000;

export function createResponseTimes(clock: Pick<Clock, "monotonic">): ResponseTimes {
  const averages = new Map<NodeId, { readonly ms: number; readonly at: number }>();

  function recentMs(peer: NodeId): number {
    const average = averages.get(peer);
    return average !== undefined && clock.monotonic() - average.at <= validMs ? average.ms : 0;
  }

  return {
    add(peer, ms) {
      const before = recentMs(peer) || ms;
      averages.set(peer, { ms: before + gain * (ms - before), at: clock.monotonic() });
    },
    recentMs,
    forget: (peer) => void averages.delete(peer),
  };
}
