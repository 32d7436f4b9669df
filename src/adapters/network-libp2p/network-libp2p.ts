import { encodeFrame } from "../../contract/wire/frames.ts";
import { BlanketError } from "../../core/errors.ts";
import { hexOf, type NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { BroadcastFrame, PeerMessage } from "../../core/peer/message.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { Metrics } from "../../ports/metrics.ts";
import type { BulkHandler, Network, NetworkListener, NetworkStatus } from "../../ports/network.ts";
import type { Random } from "../../ports/random.ts";
import { assemble, type Parts } from "./assemble.ts";
import { askInBulk } from "./bulk-streams.ts";
import { publishFrame } from "./gossip/publish.ts";
import { createHandshakeSecrets } from "./handshake-secrets.ts";
import { toAnnounce } from "./own-addresses.ts";
import { createRefusals, type Refusals } from "./refusals.ts";
import { localHostOf, relayOf, remoteHostOf } from "./relay/circuit-address.ts";

export interface Libp2pDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly random: Random;
}

export interface Libp2pOptions {
  /** The contents of `node.key`, in libp2p's protobuf format. */
  readonly privateKey: Uint8Array;
  /** Names the gossip topic. */
  readonly clusterId: string;
  /** The cluster secret, 32 random bytes, until `useSecrets` replaces it. */
  readonly secret: Uint8Array;
  /** Multiaddrs. */
  readonly listen: readonly string[];
  /** Multiaddrs to announce to peers instead of the listen addresses. */
  readonly advertise: readonly string[];
  /** Discover cluster members on the local network. */
  readonly mdns: boolean;
}

/** The Network port on libp2p: TCP, Noise and yamux. libp2p itself is loaded by `start`. */
export function createLibp2pNetwork(deps: Libp2pDeps, options: Libp2pOptions): Network {
  const refusals = createRefusals(deps);
  const secrets = createHandshakeSecrets(hexOf(options.secret));
  const encode = rememberLast(encodeFrame);
  let listener = silentListener;
  let bulk: BulkHandler = answerNothing;
  let starting: Promise<void> | undefined;
  let parts: Parts | undefined;
  let publishing: Promise<void> | undefined;

  async function begin(): Promise<void> {
    const partsDeps = { ...deps, refusals, listener: () => listener, bulk };
    try {
      // Set `parts` before listening, so that the first inbound connection can be served.
      parts = await assemble(partsDeps, { ...options, secrets });
      await parts.node.start();
    } catch (error) {
      starting = undefined;
      parts = undefined;
      throw error;
    }
  }

  return {
    listen(nextListener, nextBulk) {
      listener = nextListener;
      bulk = nextBulk;
    },
    async start() {
      starting ??= begin();
      await starting;
    },
    async stop() {
      await starting?.catch(() => undefined);
      await publishing;
      const stopping = parts;
      starting = undefined;
      parts = undefined;
      listener = silentListener;
      stopping?.dialer.stop();
      stopping?.watchdog.stop();
      await stopping?.links.close();
      await stopping?.node.stop();
    },
    addresses: () => addressesOf(options, parts),
    remoteHost: (peer) => remoteHostOf(parts?.links.get(peer)?.connection),
    localHost: (peer) => localHostOf(parts?.links.get(peer)?.connection),
    relayOf: (peer) => relayOf(parts?.links.get(peer)?.connection),
    useSecrets(valid, members) {
      secrets.set(valid, members);
      parts?.node.applySecrets();
    },
    keepConnected: (...target) => keepConnected(parts, ...target),
    abandon(peer) {
      parts?.dialer.abandon(peer);
      parts?.links.drop(peer);
    },
    send: (to, message) => send(refusals, parts, to, encode(message)),
    broadcast(members, message) {
      if (parts !== undefined)
        publishing = broadcast({ ...deps, refusals }, parts, members, message);
    },
    request: (...request) => ask(parts, ...request),
    status: () => statusOf(refusals, parts),
  };
}

function statusOf(refusals: Refusals, parts: Parts | undefined): NetworkStatus {
  return {
    connected: parts?.links.peers() ?? [],
    seeds: parts?.dialer.seeds() ?? [],
    ...refusals.counts(),
  };
}

function send(
  refusals: Refusals,
  parts: Parts | undefined,
  to: NodeId,
  frame: Uint8Array,
): boolean {
  const link = parts?.links.get(to);
  if (link === undefined) return false;
  if (frame.length <= limits.frameBytesMax) return link.stream.send(frame);
  refusals.frame(to, "it is too large to send");
  return false;
}

function broadcast(
  { log, metrics, refusals }: Libp2pDeps & { readonly refusals: Refusals },
  parts: Parts,
  members: readonly NodeId[],
  message: BroadcastFrame,
): Promise<void> {
  const frame = encodeFrame(message);
  const { id: self, topic } = parts.node;
  if (frame.length > limits.frameBytesMax) {
    return Promise.resolve(refusals.frame(self, "it is too large to send"));
  }
  const sendDirectly = (to: NodeId): boolean => send(refusals, parts, to, frame);
  return publishFrame({ self, metrics, topic, sendDirectly }, members, frame).catch(
    (error: unknown) => log.warn("failed to publish a broadcast", { error }),
  );
}

const silentListener: NetworkListener = {
  connected() {},
  disconnected() {},
  message() {},
};

function answerNothing(): Promise<never> {
  return Promise.reject(new Error("no bulk request handler is registered"));
}

/** A request to several voters is the same message for each, so encode it only once. */
function rememberLast(encode: (message: PeerMessage) => Uint8Array) {
  let last: PeerMessage | undefined;
  let frame: Uint8Array;
  return (message: PeerMessage): Uint8Array => {
    if (message !== last) frame = encode(message);
    last = message;
    return frame;
  };
}

function keepConnected(
  parts: Parts | undefined,
  peer: NodeId | undefined,
  at: readonly string[],
  hostName?: string,
): void {
  parts?.dialer.keepConnected(peer, at, hostName);
  if (peer === undefined) return;
  parts?.listeners.verify(parts.links.get(peer)?.connection, parts.dialer.addressesOf(peer));
}

function addressesOf({ advertise }: Libp2pOptions, parts: Parts | undefined): readonly string[] {
  if (advertise.length > 0) return advertise;
  return toAnnounce(parts?.node.listening() ?? []);
}

async function ask(
  parts: Parts | undefined,
  to: NodeId,
  head: unknown,
  signal: AbortSignal,
  body?: AsyncIterable<Uint8Array>,
): ReturnType<BulkHandler> {
  const link = parts?.links.get(to);
  if (parts === undefined || link === undefined) throw unreachable(to);
  try {
    const stream = await parts.node.openBulk(link.connection, signal);
    return await askInBulk(stream, head, signal, parts.pacing.windowOf(link.connection), body);
  } catch (error) {
    signal.throwIfAborted();
    throw unreachable(to, error);
  }
}

function unreachable(peer: NodeId, cause?: unknown): BlanketError {
  return new BlanketError(
    "PEER_UNREACHABLE",
    `node ${peer} is unreachable; check \`blanket ls nodes\` and try again.`,
    { peer },
    cause,
  );
}
