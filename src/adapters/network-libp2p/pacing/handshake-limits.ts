import type { Libp2p } from "@libp2p/interface";

import { graceMs, isSlow, lagOf, type Lagging } from "../../../core/peer/lag.ts";
import { timeoutFor } from "../../../core/peer/round-trip.ts";

/** What a node has beside libp2p's interface, in the version that is pinned. */
interface Internals {
  readonly components: {
    readonly connectionManager: {
      readonly dialQueue: { addressDialTimeout: number };
      readonly incomingPendingConnections: number;
      maxIncomingPendingConnections: number;
    };
    readonly upgrader: { inboundUpgradeTimeout: number };
  };
}

/** A slow node would finish none of its handshakes if it began them all. */
const slowInboundMax = 8;

/**
 * Extends the configured timeouts of a handshake when the cluster's links are long or this node
 * lags. A signal passed to `dial` cannot do this, because it would also count the wait in libp2p's
 * dial queue.
 */
export function adaptHandshakes(node: Libp2p, self: Lagging, roundTripMs: () => number): void {
  const { connectionManager, upgrader } = (node as unknown as Internals).components;
  const timeoutMs = (floorMs: number): number =>
    timeoutFor("handshake", floorMs, roundTripMs()) + graceMs(lagOf(self));
  adapt(connectionManager.dialQueue, "addressDialTimeout", timeoutMs);
  adapt(upgrader, "inboundUpgradeTimeout", timeoutMs);
  // libp2p refuses a connection only if the count equals the limit.
  adapt(connectionManager, "maxIncomingPendingConnections", (max) =>
    isSlow(self) ? Math.max(slowInboundMax, connectionManager.incomingPendingConnections) : max,
  );
}

function adapt<Key extends string>(
  settings: Record<NoInfer<Key>, number>,
  key: Key,
  current: (configured: number) => number,
): void {
  const configured = settings[key];
  Object.defineProperty(settings, key, { get: () => current(configured) });
}
