import type { Libp2p } from "libp2p";

import { timeoutFor } from "../../../core/peer/round-trip.ts";

/** What a node has beside libp2p's interface, in the version that is pinned. */
interface Internals {
  readonly components: {
    readonly connectionManager: { readonly dialQueue: { addressDialTimeout: number } };
  };
}

/**
 * Extends the configured timeout of a handshake when the cluster's links are long. A signal passed
 * to `dial` cannot do this, because it would also count the wait in libp2p's dial queue.
 */
export function scaleDialTimeout(node: Libp2p, roundTripMs: () => number): void {
  const { dialQueue } = (node as unknown as Internals).components.connectionManager;
  const floorMs = dialQueue.addressDialTimeout;
  Object.defineProperty(dialQueue, "addressDialTimeout", {
    get: () => timeoutFor("handshake", floorMs, roundTripMs()),
  });
}
