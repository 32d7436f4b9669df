import type { NodeId } from "../core/ids.ts";
import type { BroadcastFrame, PeerMessage } from "../core/peer/message.ts";

/**
 * Callbacks for one peer arrive in order: `connected`, its messages, then `disconnected`. Only its
 * broadcast frames can arrive at any time and in any order.
 */
export interface NetworkListener {
  /** A control stream to this peer is open. */
  connected(peer: NodeId): void;
  /**
   * The stream has closed. `isRefused` means that a redial was refused, which proves that the
   * peer's process is gone.
   */
  disconnected(peer: NodeId, isRefused: boolean): void;
  message(from: NodeId, message: PeerMessage): void;
}

/** A response on its own stream: a header, and a body that is read with backpressure. */
export interface BulkReply {
  readonly head: unknown;
  readonly body: AsyncIterable<Uint8Array>;
}

/**
 * Handles one bulk request. `signal` aborts when the requester stops reading. Leaving the iteration
 * of the request's `body` early aborts the stream.
 */
export type BulkHandler = (
  from: NodeId,
  head: unknown,
  signal: AbortSignal,
  body?: AsyncIterable<Uint8Array>,
) => Promise<BulkReply>;

/** Reported by `/ops/status/` and the metrics. */
export interface NetworkStatus {
  readonly connected: readonly NodeId[];
  /** For each seed, the node that last responded at its addresses; null if none has. */
  readonly seeds: readonly (NodeId | null)[];
  /** Rejected frames: malformed, too large, or of an unknown kind. */
  readonly refusedFrames: number;
  /** The same count for each peer, incoming and outgoing. */
  readonly refusedOf: Readonly<Record<NodeId, number>>;
  /** Failed handshakes, usually from a peer without the cluster secret. */
  readonly refusedHandshakes: number;
  /** Dialled addresses at which the last handshake failed because the secrets differ. */
  readonly rejectedBy?: readonly string[];
}

/**
 * Direct messaging between members: one ordered control stream per pair, plus bulk streams. Only
 * peers with the cluster secret can open a stream. Messages may be lost if a connection drops.
 */
export interface Network {
  /** Registers the callbacks. Call it before `start`. */
  listen(listener: NetworkListener, bulk: BulkHandler): void;
  /** Starts listening. No peer is dialled before this. @throws PORT_TAKEN, CONFIG_INVALID */
  start(): Promise<void>;
  /** Gives peers up to 1 s to read the messages already sent. The listener is not called again. */
  stop(): Promise<void>;
  /** The multiaddrs at which peers can dial this node, best first and without its peer id. */
  addresses(): readonly string[];
  /** The host at the other end of the direct connection to this peer; undefined without one. */
  remoteHost(peer: NodeId): string | undefined;
  /** The host at this node's end of that connection. */
  localHost(peer: NodeId): string | undefined;
  /** The member that relays the connection to this peer; undefined if it is direct or absent. */
  relayOf(peer: NodeId): NodeId | undefined;
  /**
   * Dials these addresses until a stream is open, and redials whenever it closes, until `abandon`.
   * Without a peer id (a seed), any member that responds is accepted. New addresses for the same
   * peer replace earlier ones. A peer given by id counts as a member: it may use this node as a
   * relay, and is dialled through other members if its addresses fail. In that case, it is also
   * dialled at the addresses that `hostName` resolves to.
   */
  keepConnected(peer: NodeId | undefined, addresses: readonly string[], hostName?: string): void;
  /**
   * Replaces the cluster secrets (in hexadecimal). Inbound handshakes need the first, and dials try
   * each. Connections that were made with any other secret are closed, except those to `members`.
   */
  useSecrets(secrets: readonly string[], members: readonly NodeId[]): void;
  /** Disconnects from the peer and stops dialling it. */
  abandon(peer: NodeId): void;
  /** Returns false, and drops the message, if no stream is open or its queue is full. */
  send(to: NodeId, message: PeerMessage): boolean;
  /** Delivers the frame to these members, directly or through others. It may be lost. */
  broadcast(members: readonly NodeId[], frame: BroadcastFrame): void;
  /**
   * Sends a request on its own stream. The request and response headers are MessagePack values of
   * at most 64 KiB. The body throws if the peer disconnects. The stream stays open until the body
   * is fully read, its iteration is exited, or `signal` aborts. A request's own `body` is sent
   * while the response arrives.
   * @throws PEER_UNREACHABLE, also if too many requests to this peer are open
   */
  request(
    to: NodeId,
    head: unknown,
    signal: AbortSignal,
    body?: AsyncIterable<Uint8Array>,
  ): Promise<BulkReply>;
  status(): NetworkStatus;
}
