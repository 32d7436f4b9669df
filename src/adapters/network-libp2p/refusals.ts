import type { NodeId } from "../../core/ids.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { Metrics } from "../../ports/metrics.ts";
import type { NetworkStatus } from "../../ports/network.ts";

interface RefusalsDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
}

/** Counts rejected frames and handshakes, and logs each cause once per peer. */
export interface Refusals {
  /** An inbound or outbound frame was rejected. */
  frame(peer: NodeId, why: string): void;
  /** `count` messages or deltas need a newer version. */
  newer(peer: NodeId, count: number): void;
  /** The peer rejected the control stream. */
  stream(peer: string, error: unknown): void;
  handshake(address: string): void;
  /** Records whether the node at a dialled address rejected this node's secrets. */
  dialled(address: string, isRejected: boolean): void;
  counts(): Pick<NetworkStatus, "refusedFrames" | "refusedOf" | "refusedHandshakes" | "rejectedBy">;
}

/** Bounds the set of causes already logged. When it is full, it is cleared. */
const namesMax = 1_000;
/** Longer than the delay between dials, so an address expires only if it is no longer dialled. */
const rejectionExpiresMs = 120_000;

export function createRefusals({ clock, log, metrics }: RefusalsDeps): Refusals {
  const told = new Set<string>();
  const refusedOf = new Map<NodeId, number>();
  const rejectedAt = new Map<string, number>();
  let refusedFrames = 0;
  let refusedHandshakes = 0;

  function isNew(name: string): boolean {
    if (told.has(name)) return false;
    if (told.size >= namesMax) told.clear();
    told.add(name);
    return true;
  }

  function refuse(peer: NodeId, why: string, count: number): void {
    refusedFrames += count;
    refusedOf.set(peer, (refusedOf.get(peer) ?? 0) + count);
    if (isNew(`${peer} ${why}`)) log.warn(`rejected a frame: ${why}`, { peer });
  }

  return {
    frame(peer, why) {
      metrics.count("frames_refused_total");
      refuse(peer, why, 1);
    },
    newer(peer, count) {
      metrics.count("frames_newer_total", [], count);
      refuse(peer, "it contains data that this version does not understand", count);
    },
    stream(peer, error) {
      if (!isNew(peer)) return;
      log.warn("peer rejected the control stream; it may run an incompatible version", {
        peer,
        error,
      });
    },
    handshake(address) {
      refusedHandshakes += 1;
      metrics.count("handshakes_refused_total");
      // Ignore the port, which changes with each dial.
      const host = address.split("/").slice(0, 3).join("/");
      if (!isNew(host)) return;
      log.warn("handshake failed; the peer gave up, or lacks this cluster's secret", { host });
    },
    dialled(address, isRejected) {
      if (!isRejected) return void rejectedAt.delete(address);
      rejectedAt.set(address, clock.monotonic());
      if (!isNew(`rejected by ${address}`)) return;
      log.warn(
        "the node at this address has a different cluster secret; after `blanket token rotate`, older join tokens do not work, and a node that has the old secret needs --join with a new token",
        { address },
      );
    },
    counts: () => ({
      rejectedBy: [...rejectedAt]
        .filter(([, at]) => clock.monotonic() - at < rejectionExpiresMs)
        .map(([address]) => address),
      refusedFrames,
      refusedOf: Object.fromEntries(refusedOf),
      refusedHandshakes,
    }),
  };
}
