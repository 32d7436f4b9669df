import { privateKeyFromProtobuf } from "@libp2p/crypto/keys";
import type { Connection, DialOptions, Listener, PeerId, Stream } from "@libp2p/interface";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p, type Libp2p } from "libp2p";

import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { graceMs, lagOf, type Lagging } from "../../core/peer/lag.ts";
import { raceOver } from "./dial-race.ts";
import { gossipsubTopic } from "./gossip/gossipsub-topic.ts";
import type { Topic, TopicListener } from "./gossip/topic.ts";
import { isWrongSecret, type HandshakeSecrets } from "./handshake-secrets.ts";
import { socketTimeouts } from "./keep-alive.ts";
import { dropLateControlFrames } from "./late-control-frames.ts";
import { listenFault } from "./listen-fault.ts";
import { localDiscovery } from "./local-discovery.ts";
import { adaptHandshakes } from "./pacing/handshake-limits.ts";
import { relayIn } from "./relay/circuit-address.ts";
import { type Circuits, createCircuits } from "./relay/circuits.ts";
import { silentLogger } from "./silent-logger.ts";
import { watchedNoise } from "./watched-noise.ts";

export interface NodeListener extends Lagging {
  /** If true, a dial that reaches this peer does not open a second connection. */
  isLinked(peer: NodeId, isDialDirect: boolean): boolean;
  /** Whether the peer may use this node as a relay, or be a relay for it. */
  isDirectMember(peer: NodeId): boolean;
  /** The longest round trip to a peer. A new link is expected to be no longer. */
  roundTripMs?(): number;
  connection(connection: Connection): void;
  /** The peer opened a control stream. */
  control(connection: Connection, stream: Stream): void;
  /** The peer opened a bulk stream. */
  bulk(connection: Connection, stream: Stream): void;
  /** A handshake with this address failed, usually because of a missing or wrong secret. */
  refused(address: string): void;
  /** A dial has ended. `isRejected` if the node there uses none of the valid secrets. */
  dialled(address: string, isRejected: boolean): void;
  /** mDNS found a node of this cluster, which may already be linked. */
  found(peer: NodeId, addresses: readonly string[]): void;
  readonly gossip: TopicListener;
}

/** The part of libp2p that Blanket uses. Import this file lazily: it loads all of libp2p. */
export interface Libp2pNode {
  readonly id: NodeId;
  readonly topic: Topic;
  /** @throws PORT_TAKEN, CONFIG_INVALID */
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Listen addresses, with wildcards expanded and without the peer id. */
  listening(): readonly string[];
  /**
   * Returns the id of the node at the address, possibly our own, and connects unless it is linked.
   * @throws libp2p's errors
   */
  dial(address: string, signal: AbortSignal): Promise<NodeId>;
  /** Lets members reach the peer of this direct connection through this node. */
  relayTo(connection: Connection): void;
  /** Call after the secrets have changed. Closes the connections that are no longer admitted. */
  applySecrets(): void;
  openControl(connection: Connection): Promise<Stream>;
  openBulk(connection: Connection, signal: AbortSignal): Promise<Stream>;
}

export interface NodeOptions {
  /** In libp2p's protobuf format. */
  readonly privateKey: Uint8Array;
  readonly secrets: HandshakeSecrets;
  readonly listen: readonly string[];
  readonly mdns: boolean;
  readonly clusterId: string;
  /** Includes the wire protocol version. */
  readonly controlProtocol: string;
}

const bulkProtocol = "/blanket/bulk/1";
/** Opening a stream takes one round trip. A connection that is slower than this counts as dead. */
const openTimeoutMs = 5_000;

export async function createLibp2pNode(
  { privateKey, secrets, listen, mdns, clusterId, controlProtocol }: NodeOptions,
  listener: NodeListener,
): Promise<Libp2pNode> {
  const discovery = mdns
    ? await localDiscovery(secrets.active, (peer, at) => listener.found(peer as NodeId, at))
    : undefined;
  const gossip = gossipsubTopic(`blanket/${clusterId}`, listener.gossip);
  const circuits = createCircuits((peer) => listener.isDirectMember(peer));
  const node = await createLibp2p({
    start: false,
    privateKey: privateKeyFromProtobuf(privateKey),
    addresses: { listen: [...listen] },
    transports: [
      tcp({ maxConnections: limits.peerConnectionsMax, backlog: 128, ...socketTimeouts }),
      circuits.transport,
    ],
    connectionEncrypters: [watchedNoise(secrets, (address) => listener.refused(address))],
    streamMuxers: [() => dropLateControlFrames(yamux(streamSettings)())],
    connectionManager: connectionSettings,
    connectionGater: {
      ...circuits.gater,
      denyOutboundEncryptedConnection: (peer, { remoteAddr }) =>
        letGoOfLinked(listener, peer, String(remoteAddr)),
    },
    connectionMonitor: { enabled: false },
    peerDiscovery: discovery === undefined ? [] : [discovery.create],
    services: { ...gossip.services, relay: circuits.server },
    logger: silentLogger,
  });
  adaptHandshakes(node, listener, () => listener.roundTripMs?.() ?? 0);
  const listeners = new Set<Listener>();
  node.addEventListener("transport:listening", ({ detail }) => listeners.add(detail));
  node.addEventListener("connection:open", ({ detail }) => {
    // The secret may have been revoked since the handshake began.
    if (admit(secrets, detail)) listener.connection(detail);
  });

  const id = node.peerId.toString() as NodeId;

  return {
    id,
    topic: gossip.on(node),
    async start() {
      await handleStreams(node, controlProtocol, listener);
      try {
        await node.start();
      } catch (error) {
        throw await listenFault(listen, error);
      }
      gossip.subscribe(node);
    },
    stop: async () => node.stop(),
    listening: () => [...listeners].flatMap((each) => each.getAddrs().map(String)),
    dial: (address, signal) =>
      dialWithEachSecret({ node, circuits, secrets, listener }, address, signal),
    relayTo: circuits.reserve,
    applySecrets() {
      for (const connection of node.getConnections()) admit(secrets, connection);
      discovery?.refresh();
    },
    async openControl(connection) {
      const signal = AbortSignal.timeout(openTimeoutMs + graceMs(lagOf(listener)));
      return connection.newStream(controlProtocol, { signal });
    },
    openBulk: (connection, signal) => connection.newStream(bulkProtocol, { signal }),
  };
}

async function handleStreams(
  node: Libp2p,
  controlProtocol: string,
  listener: NodeListener,
): Promise<void> {
  await node.handle(controlProtocol, (stream, connection) => {
    listener.control(connection, stream);
  });
  await node.handle(
    bulkProtocol,
    (stream, connection) => {
      listener.bulk(connection, stream);
    },
    // Allow twice as many inbound, because one end closes a stream slightly before the other.
    { maxInboundStreams: 2 * limits.bulkStreamsMax, maxOutboundStreams: limits.bulkStreamsMax },
  );
}

/** Closes the connection and returns false if it was made with a revoked secret. */
function admit(secrets: HandshakeSecrets, connection: Connection): boolean {
  if (secrets.isAdmitted(connection.remotePeer.toString() as NodeId)) return true;
  connection.abort(new Error("the cluster secret of this connection was revoked"));
  return false;
}

interface DialDeps {
  readonly node: Libp2p;
  readonly circuits: Circuits;
  readonly secrets: HandshakeSecrets;
  readonly listener: NodeListener;
}

async function dialWithEachSecret(
  deps: DialDeps,
  address: string,
  signal: AbortSignal,
): Promise<NodeId> {
  const { secrets, listener } = deps;
  for (let tries = 1; ; tries += 1) {
    try {
      const peer = await dial(deps, address, signal);
      listener.dialled(address, false);
      return peer;
    } catch (error) {
      if (isWrongSecret(error) && tries < secrets.count()) continue;
      if (!signal.aborted) listener.dialled(address, isWrongSecret(error));
      throw error;
    }
  }
}

async function dial(
  { node, circuits }: DialDeps,
  address: string,
  signal: AbortSignal,
): Promise<NodeId> {
  try {
    // Without `force`, libp2p returns an existing connection, which may be dead.
    const connection =
      relayIn(address) === undefined
        ? await node.dial(multiaddr(address), { ...sparingHandshake(signal), force: true })
        : await circuits.dial(address, signal);
    return connection.remotePeer.toString() as NodeId;
  } catch (error) {
    if (error instanceof LinkedAlready) return error.peer;
    if (error instanceof Error && error.name === "InvalidPeerIdError") {
      return node.peerId.toString() as NodeId;
    }
    throw error;
  }
}

/**
 * Lets a dial that has lost a race finish a handshake that it has begun. The other end, which may
 * be this node, could not tell an aborted handshake from one with a wrong secret.
 */
function sparingHandshake(signal: AbortSignal): DialOptions {
  signal.throwIfAborted();
  const dialling = new AbortController();
  let hasBegun = false;
  signal.addEventListener("abort", () => {
    if (!hasBegun || signal.reason !== raceOver) dialling.abort(signal.reason);
  });
  return {
    signal: dialling.signal,
    onProgress({ type }) {
      hasBegun ||= type === "upgrader:encrypt-outbound-connection";
    },
  };
}

/** Aborts a redundant dial before the peer accepts it and replaces the existing link with it. */
function letGoOfLinked(listener: NodeListener, peerId: PeerId, address: string): boolean {
  const peer = peerId.toString() as NodeId;
  if (listener.isLinked(peer, relayIn(address) === undefined)) throw new LinkedAlready(peer);
  return false;
}

class LinkedAlready extends Error {
  readonly peer: NodeId;

  constructor(peer: NodeId) {
    super("the node at this address is already connected");
    this.peer = peer;
  }
}

const streamSettings = {
  // Link pings keep connections open. yamux needs its first ping to measure the round trip.
  keepAliveInterval: 3_600_000,
  // A connection to a relay also has one stream for each circuit.
  maxInboundStreams: 4 * limits.bulkStreamsMax + limits.peerConnectionsMax,
  maxOutboundStreams: 4 * limits.bulkStreamsMax + limits.peerConnectionsMax,
  streamOptions: { maxStreamWindowSize: limits.bulkStreamBytesMax },
};

/**
 * libp2p's defaults suit a public network: five connections a second per host, and few pending at
 * once. Its reconnection is disabled because `dialer.ts` does that.
 */
const connectionSettings = {
  maxConnections: limits.peerConnectionsMax,
  inboundConnectionThreshold: 200,
  maxIncomingPendingConnections: 200,
  // A handshake takes 30 to 70 ms of CPU, so more parallel dials would all time out.
  maxParallelDials: 16,
  maxDialQueueLength: 2_000,
  addressDialTimeout: 5_000,
  inboundUpgradeTimeout: 10_000,
  // Fixed for the life of a connection. The end that opens the stream knows when to give up.
  inboundStreamProtocolNegotiationTimeout: 60_000,
  outboundStreamProtocolNegotiationTimeout: openTimeoutMs,
  reconnectRetries: 0,
};
