import type { NodeId } from "../core/ids.ts";
import type { PeerMessage } from "../core/peer/message.ts";

/** What the network tells. Calls for one peer come in order: connected, messages, disconnected. */
export interface NetworkListener {
  /** A control stream to this peer is open. */
  connected(peer: NodeId): void;
  /**
   * It is gone. `isRefused`: its address was dialled since and refuses connections, which proves
   * that the process is not there.
   */
  disconnected(peer: NodeId, isRefused: boolean): void;
  message(from: NodeId, message: PeerMessage): void;
}

/** An answer over a stream of its own: a head, and bytes that are read as they are taken. */
export interface BulkReply {
  readonly head: unknown;
  readonly body: AsyncIterable<Uint8Array>;
}

/** Answers one bulk request, until `signal` says that nobody reads any more. */
export type BulkHandler = (from: NodeId, head: unknown, signal: AbortSignal) => Promise<BulkReply>;

/** How the network is doing, for `/ops/status/` and metrics. */
export interface NetworkStatus {
  readonly addresses: readonly string[];
  readonly connected: readonly NodeId[];
  /** For each seed who has last answered at its addresses; null where nobody has yet. */
  readonly seeds: readonly (NodeId | null)[];
  /** Frames that were refused: malformed, over the limit, or of an unknown kind. */
  readonly refusedFrames: number;
  /** The same by the node that they came from, or were to go to. */
  readonly refusedOf: Readonly<Record<NodeId, number>>;
  /** Handshakes that failed, mostly for want of the cluster's secret. */
  readonly refusedHandshakes: number;
}

/**
 * Direct messages between members: one ordered control stream a pair, and bulk streams beside it.
 * Nobody without the cluster's secret gets a stream. Messages may be lost with their connection.
 */
export interface Network {
  /** Before `start`: who is told, and who answers bulk requests. */
  listen(listener: NetworkListener, bulk: BulkHandler): void;
  /** Listens. Nobody is sought before. @throws PORT_TAKEN, CONFIG_INVALID */
  start(): Promise<void>;
  /** What was sent before still goes out; nothing is told any more. */
  stop(): Promise<void>;
  /** Multiaddrs under which others may dial this node, without its id. */
  addresses(): readonly string[];
  /**
   * Dials one of these until there is a stream to the peer, and again for ever whenever it is lost,
   * until `abandon`. Without an id (a seed) whoever answers there is meant. Later addresses of the
   * same peer replace earlier ones.
   */
  keepConnected(peer: NodeId | undefined, addresses: readonly string[]): void;
  /** Dials it no more, and closes what is open. */
  abandon(peer: NodeId): void;
  /** False where no stream is open or its queue is full: the message is lost. */
  send(to: NodeId, message: PeerMessage): boolean;
  /**
   * Asks a peer over a stream of its own. Head and answer's head are MessagePack values of at most
   * 64 KiB; the body ends early, with an error, when the peer goes. It holds a stream until it is
   * read to its end, its iteration is left, or `signal` is aborted.
   * @throws PEER_UNREACHABLE, also where too many requests to this peer are open
   */
  request(to: NodeId, head: unknown, signal: AbortSignal): Promise<BulkReply>;
  status(): NetworkStatus;
}
