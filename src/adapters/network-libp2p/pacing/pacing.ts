import type { Connection } from "@libp2p/interface";

import type { NodeId } from "../../../core/ids.ts";
import type { Clock } from "../../../ports/clock.ts";
import type { ControlStream } from "../control-stream.ts";
import { peerOf } from "../peer-links.ts";
import { createLinkMeter } from "./link-meter.ts";
import { createSendWindow, type SendWindow } from "./send-window.ts";

/** Fits transfers and handshakes to the measured links. */
export interface Pacing {
  /**
   * The window that a connection's bulk streams share. Control messages wait behind all bulk data
   * in the socket and on the way, so the window holds little more than keeps the link busy.
   */
  windowOf(connection: Connection): SendWindow;
  /** A control stream has opened. */
  connected(peer: NodeId): void;
  /** The longest round trip of the links that were open when one was last measured. */
  longestRoundTripMs(): number;
}

/** A link's first ping competes with the work of connecting, so it is measured again. */
const settledMs = 3_000;

export function createPacing(
  clock: Clock,
  controlOf: (peer: NodeId) => ControlStream | undefined,
): Pacing {
  const activity = { at: -Infinity };
  const known = new WeakMap<Connection, SendWindow>();
  const roundTrips = new Map<NodeId, number>();

  async function measure(peer: NodeId): Promise<void> {
    const roundTripMs = await controlOf(peer)?.ping();
    if (roundTripMs === undefined) return;
    for (const other of roundTrips.keys()) if (!controlOf(other)) roundTrips.delete(other);
    roundTrips.set(peer, roundTripMs);
  }

  return {
    windowOf(connection) {
      let window = known.get(connection);
      if (window === undefined) {
        const peer = peerOf(connection);
        const meter = createLinkMeter(clock, activity, () => controlOf(peer));
        window = createSendWindow(meter);
        known.set(connection, window);
      }
      return window;
    },
    connected(peer) {
      void controlOf(peer)?.ping();
      clock.after(settledMs, () => void measure(peer));
    },
    longestRoundTripMs: () => Math.max(0, ...roundTrips.values()),
  };
}
