import { frameVersion } from "../../contract/wire/frame-schemas.ts";
import { decodeFrame } from "../../contract/wire/frames.ts";
import type { NodeId } from "../../core/ids.ts";
import { isSlow, lagOf } from "../../core/peer/lag.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { Metrics } from "../../ports/metrics.ts";
import type { BulkHandler, NetworkListener } from "../../ports/network.ts";
import type { Random } from "../../ports/random.ts";
import { answerInBulk } from "./bulk-streams.ts";
import {
  createKnownListeners,
  diagnoseDisconnect,
  type KnownListeners,
} from "./diagnose-disconnect.ts";
import { raceDials } from "./dial-race.ts";
import { createDialer, type Dialer } from "./dialer.ts";
import { createTopicListener } from "./gossip/receive.ts";
import { createWatchdog, type Watchdog } from "./gossip/watchdog.ts";
import { createHostLookup } from "./host-lookup.ts";
import type { Libp2pNode, NodeOptions } from "./libp2p-node.ts";
import { createPacing, type Pacing } from "./pacing/pacing.ts";
import { createPeerLinks, type LinkListener, type PeerLinks, peerOf } from "./peer-links.ts";
import type { Refusals } from "./refusals.ts";
import { isDirect, relayOf } from "./relay/circuit-address.ts";
import { createRelays, type Relays } from "./relay/relays.ts";

export interface Parts {
  readonly node: Libp2pNode;
  readonly links: PeerLinks;
  readonly dialer: Dialer;
  readonly watchdog: Watchdog;
  readonly relays: Relays;
  readonly listeners: KnownListeners;
  readonly pacing: Pacing;
}

export interface PartsDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly random: Random;
  readonly refusals: Refusals;
  /** Returns the current listener, which can be replaced after assembly. */
  readonly listener: () => NetworkListener;
  readonly bulk: BulkHandler;
}

const controlProtocol = `/blanket/ctl/${frameVersion}`;
const foundDialMs = 5_000;
/** Does not listen or dial yet. */
export async function assemble(
  deps: PartsDeps,
  options: Omit<NodeOptions, "controlProtocol">,
): Promise<Parts> {
  const { clock, log, random, refusals, bulk } = deps;
  const pacing = createPacing(clock, (peer) => links.get(peer)?.stream);
  // Imported lazily because libp2p has 550 modules.
  const { createLibp2pNode } = await import("./libp2p-node.ts");
  const node = await createLibp2pNode(
    { ...options, controlProtocol },
    {
      isLinked(peer, isDialDirect) {
        const connection = links.get(peer)?.connection;
        return isDialDirect ? isDirect(connection) : connection !== undefined;
      },
      isDirectMember: (peer) => relays.isDirectMember(peer),
      lagMs: () => lagOf(clock),
      roundTripMs: pacing.longestRoundTripMs,
      connection: (connection) => links.opened(connection),
      control: (connection, stream) => links.accepted(connection, stream),
      bulk(connection, stream) {
        const from = peerOf(connection);
        answerInBulk(from, stream, bulk, pacing.windowOf(connection)).catch((error: unknown) => {
          log.debug("failed to complete a bulk response", { from, error });
        });
      },
      refused: (address) => refusals.handshake(address),
      dialled: refusals.dialled,
      gossip: createTopicListener(deps),
      found(peer, addresses) {
        // A slow node leaves its members to the dialer, which has a budget.
        if (isSlow(clock) && dialer.isMember(peer)) return;
        if (!isDirect(links.get(peer)?.connection)) dialFound(clock, node, peer, addresses);
      },
    },
  );
  const watchdog = createWatchdog({ ...deps, topic: node.topic });
  const links = createPeerLinks({
    clock,
    openControl: node.openControl,
    self: node.id,
    listener: linkListener(deps, () => parts),
  });
  const dialer: Dialer = createDialer({
    clock,
    random,
    self: node.id,
    dial: node.dial,
    lookUp: createHostLookup(clock),
    dialRelayed: (peer, signal) => relays.dial(peer, signal),
    isLinked: (peer) => links.get(peer) !== undefined,
    isRelayed: (peer) => relayOf(links.get(peer)?.connection) !== undefined,
  });
  const relays = createRelays({ clock, random, links, isMember: dialer.isMember, dial: node.dial });
  const listeners = createKnownListeners();
  const parts: Parts = { node, links, dialer, watchdog, relays, listeners, pacing };
  return parts;
}

function linkListener(deps: PartsDeps, parts: () => Parts): LinkListener {
  const { clock, refusals, listener } = deps;
  return {
    connected(peer) {
      const { node, links, dialer, watchdog, relays, listeners, pacing } = parts();
      pacing.connected(peer);
      const connection = links.get(peer)?.connection;
      const relay = relayOf(connection);
      if (relay !== undefined) relays.used(relay);
      else if (connection !== undefined) node.relayTo(connection);
      listeners.verify(connection, dialer.addressesOf(peer));
      listener().connected(peer);
      dialer.found(peer);
      if (connection !== undefined) watchdog.watch(peer, connection);
    },
    frame: (peer, bytes) => receive(deps, peer, bytes),
    tooLong: (peer) => refusals.frame(peer, "it exceeds the size limit"),
    unopened: (peer, error) => refusals.stream(peer, error),
    disconnected: (peer) => listener().disconnected(peer, false),
    lost(peer, connection) {
      const { links, dialer, listeners } = parts();
      const after = {
        clock,
        isBack: () => links.get(peer) !== undefined,
        lost: (isThere: boolean) => dialer.lost(peer, isThere, connection.direction === "outbound"),
        dead: () => listener().disconnected(peer, true),
      };
      void diagnoseDisconnect(after, listeners.behind(connection));
    },
  };
}

/** Dials without retrying, because mDNS announces a live peer again every few seconds. */
function dialFound(
  clock: Clock,
  node: Libp2pNode,
  peer: NodeId,
  addresses: readonly string[],
): void {
  const dial = async (address: string, signal: AbortSignal): Promise<void> => {
    // The peer also announces loopback addresses, which may lead back to this node.
    if ((await node.dial(address, signal)) !== peer)
      throw new Error("a different node is at this address");
  };
  void raceDials(clock, addresses, dial, AbortSignal.timeout(foundDialMs));
}

function receive({ refusals, listener }: PartsDeps, peer: NodeId, bytes: Uint8Array): void {
  const decoded = decodeFrame(bytes);
  switch (decoded.kind) {
    case "message":
      if (decoded.unknownDeltas > 0) refusals.newer(peer, decoded.unknownDeltas);
      return listener().message(peer, decoded.value);
    case "unknown":
      return refusals.newer(peer, 1);
    case "malformed":
      return refusals.frame(peer, "it is malformed");
  }
}
