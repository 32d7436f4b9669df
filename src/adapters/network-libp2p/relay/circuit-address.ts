import type { Socket } from "node:net";

import type { Connection } from "@libp2p/interface";

import type { NodeId } from "../../../core/ids.ts";

export function circuitAddress(relay: NodeId, peer: NodeId): string {
  return `/p2p/${relay}/p2p-circuit/p2p/${peer}`;
}

/** The relay that a multiaddr leads through; undefined for a direct address. */
export function relayIn(address: string): NodeId | undefined {
  return /\/p2p\/([^/]+)\/p2p-circuit/.exec(address)?.[1] as NodeId | undefined;
}

/** Undefined if the connection is direct, or absent. */
export function relayOf(connection: Connection | undefined): NodeId | undefined {
  return connection && relayIn(connection.remoteAddr.toString());
}

export function isDirect(connection: Connection | undefined): connection is Connection {
  return connection !== undefined && relayOf(connection) === undefined;
}

/** The host at the other end. A relayed connection does not reveal it. */
export function remoteHostOf(connection: Connection | undefined): string | undefined {
  return isDirect(connection) ? connection.remoteAddr.toString().split("/")[2] : undefined;
}

/** The parts of the pinned version's class that its interface omits. */
type TcpConnection = Connection & { readonly maConn?: { readonly socket?: Socket } };

/** The host at this end of a direct connection. */
export function localHostOf(connection: TcpConnection | undefined): string | undefined {
  if (!isDirect(connection)) return undefined;
  // A socket for both families shows an IPv4 address with this prefix.
  return connection.maConn?.socket?.localAddress?.replace(/^::ffff:(?=\d+\.)/, "");
}
