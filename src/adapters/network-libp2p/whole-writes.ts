import type { MessageStream } from "@libp2p/interface";

/** Bytes in several arrays, which `subarray` makes one. */
interface Pieces {
  subarray(): Uint8Array;
}

/** What a TCP connection has beside libp2p's interface, in the version that is pinned. */
interface TcpConnection {
  sendData(data: Pieces | Iterable<Uint8Array>): unknown;
}

/**
 * Has the connection write each message at once. By itself it writes length, head, body and
 * authentication tag one by one: a system call and a packet each, which wakes the other end.
 */
export function writeWhole<C extends MessageStream>(connection: C): C {
  const inner = connection as unknown as TcpConnection;
  const send = inner.sendData.bind(connection);
  inner.sendData = (pieces: Pieces) => send([pieces.subarray()]);
  return connection;
}
