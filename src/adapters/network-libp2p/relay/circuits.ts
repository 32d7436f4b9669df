import { setMaxListeners } from "node:events";

import {
  circuitRelayServer,
  type CircuitRelayService,
  circuitRelayTransport,
} from "@libp2p/circuit-relay-v2";
import type { Connection, ConnectionGater, PeerId, Transport } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";

import type { NodeId } from "../../../core/ids.ts";
import { limits } from "../../../core/limits.ts";

type TransportFactory = ReturnType<typeof circuitRelayTransport>;
type ServerFactory = ReturnType<typeof circuitRelayServer>;

/**
 * Circuit relay v2, as both server and client. Reservations are implicit: a relay grants one to
 * each peer that it is linked with, so they cost no messages and never expire.
 * @see docs/protocol.md#relays
 */
export interface Circuits {
  readonly transport: TransportFactory;
  readonly server: ServerFactory;
  readonly gater: ConnectionGater;
  /** Lets members reach the peer through this node, until this direct connection closes. */
  reserve(connection: Connection): void;
  /**
   * Bypasses libp2p's dial queue. That tries one address of a peer at a time, so a silent relay
   * would delay all others.
   */
  dial(address: string, signal: AbortSignal): Promise<Connection>;
}

/** Fields of the transport that its type omits, in the pinned version. */
interface TransportInternals {
  /** Searches for relays to make reservations on. */
  discovery: unknown;
  readonly reservationStore: { hasReservation(relay: PeerId): boolean };
}

/** Each circuit is one stream. libp2p's default allows 32 on a connection. */
const circuitsMax = limits.peerConnectionsMax;
/** The latest time that a Date can hold. */
const never = new Date(8.64e15);

/** `isDirectMember` must be true for both ends of a circuit, and for its relay. */
export function createCircuits(isDirectMember: (peer: NodeId) => boolean): Circuits {
  let transport: Transport | undefined;
  let server: CircuitRelayService | undefined;
  const reserved = new WeakSet<Connection>();
  const isDenied = (peer: PeerId): boolean => !isDirectMember(peer.toString() as NodeId);
  return {
    transport(components) {
      transport = circuitRelayTransport({
        maxInboundStopStreams: circuitsMax,
        maxOutboundStopStreams: circuitsMax,
      })(components);
      const inner = transport as unknown as TransportInternals;
      inner.discovery = undefined;
      // Otherwise an inbound circuit makes it reserve, and announce the relay's address as its own.
      inner.reservationStore.hasReservation = () => true;
      return transport;
    },
    server(components) {
      server = circuitRelayServer({
        maxInboundHopStreams: circuitsMax,
        maxOutboundHopStreams: circuitsMax,
        maxOutboundStopStreams: circuitsMax,
      })(components);
      return server;
    },
    gater: {
      denyInboundRelayReservation: () => true,
      denyOutboundRelayedConnection: (from, to) => isDenied(from) || isDenied(to),
      denyInboundRelayedConnection: isDenied,
    },
    reserve(connection) {
      if (server === undefined || reserved.has(connection)) return;
      reserved.add(connection);
      reserveUntilClosed(server, connection);
    },
    async dial(address, signal) {
      if (transport === undefined) throw new Error("the relay transport has not been created");
      // The transport uses the node's upgrader, and ignores the one that its type asks for.
      return transport.dial(multiaddr(address), { signal } as Parameters<Transport["dial"]>[1]);
    },
  };
}

/** A reservation without a `limit` restricts neither the data nor the duration of its circuits. */
function reserveUntilClosed({ reservations }: CircuitRelayService, connection: Connection): void {
  const { remotePeer, remoteAddr } = connection;
  // Aborting ends the circuits to this peer, so their other ends notice the loss at once.
  const closed = new AbortController();
  setMaxListeners(0, closed.signal);
  const signal = Object.assign(closed.signal, { reset() {}, clear() {} });
  const reservation = { addr: remoteAddr, expiry: never, signal };
  reservations.set(remotePeer, reservation);
  connection.addEventListener("close", () => {
    if (reservations.get(remotePeer) === reservation) reservations.delete(remotePeer);
    closed.abort();
  });
}
