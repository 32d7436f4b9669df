import { BlockList, isIPv6 } from "node:net";

import type { NodeId } from "../../../core/ids.ts";
import type { Clock } from "../../../ports/clock.ts";
import type { Random } from "../../../ports/random.ts";
import { raceDials } from "../dial-race.ts";
import type { Link, PeerLinks } from "../peer-links.ts";
import { circuitAddress, isDirect, relayOf, remoteHostOf } from "./circuit-address.ts";

/** Chooses the members through which this node reaches others, and watches those in use. */
export interface Relays {
  /** Whether the peer is a member with a direct link to this node. */
  isDirectMember(peer: NodeId): boolean;
  /** Tries a few relays. Returns the peer's id if one reached it, otherwise undefined. */
  dial(peer: NodeId, signal: AbortSignal): Promise<NodeId | undefined>;
  /** A link now leads through this relay. */
  used(relay: NodeId): void;
}

interface RelaysDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly links: Pick<PeerLinks, "get" | "peers">;
  readonly isMember: (peer: NodeId) => boolean;
  readonly dial: (address: string, signal: AbortSignal) => Promise<NodeId>;
}

/** Bounds the cost of a dead member, which every node keeps dialling. */
const triedMax = 5;
/** Leaves room for unlikely relays, so that each one is tried eventually. */
const likelyMax = 3;
/** A relayed handshake takes about six round trips over two links. */
const dialTimeoutMs = 8_000;
/** A relay in use is pinged after `silenceMs`, so a silent one is dropped within 8 s. */
const checkEveryMs = 1_000;
const silenceMs = 2_000;
const answerMs = 5_000;

export function createRelays(deps: RelaysDeps): Relays {
  const { clock, random, links } = deps;
  const proven = new Set<NodeId>();
  const watched = new WeakSet<Link>();

  function isDirectMember(peer: NodeId): boolean {
    return deps.isMember(peer) && isDirect(links.get(peer)?.connection);
  }

  /** A neighbour on a private network is usually behind the same NAT as this node. */
  function isLikely(relay: NodeId): boolean {
    return proven.has(relay) || !isPrivate(remoteHostOf(links.get(relay)?.connection) ?? "");
  }

  /** In random order, which spreads the circuits over the relays. */
  function candidates(): readonly NodeId[] {
    const all = links
      .peers()
      .filter(isDirectMember)
      .map((relay) => ({ relay, rank: random.float() }))
      .toSorted((a, b) => a.rank - b.rank)
      .map(({ relay }) => relay);
    return [...new Set([...all.filter(isLikely).slice(0, likelyMax), ...all])].slice(0, triedMax);
  }

  /** One ping covers all circuits through the relay, because they close with its connection. */
  function watch(relay: NodeId, link: Link): void {
    clock.after(checkEveryMs, () => void check(relay, link));
  }

  async function check(relay: NodeId, link: Link): Promise<void> {
    const isUsed = links.peers().some((peer) => relayOf(links.get(peer)?.connection) === relay);
    if (!isUsed || links.get(relay) !== link) return void watched.delete(link);
    const isSilent = clock.monotonic() - link.stream.heardAt() >= silenceMs;
    if (!isSilent || (await link.stream.answers(answerMs))) return watch(relay, link);
    link.connection.abort(new Error("the relay did not respond to a ping"));
  }

  return {
    isDirectMember,
    dial(peer, signal) {
      async function through(relay: string, over: AbortSignal): Promise<NodeId> {
        if (links.get(peer) !== undefined) return peer;
        if (!isDirectMember(relay as NodeId)) throw new Error("the relay has disconnected");
        const limited = AbortSignal.any([over, AbortSignal.timeout(dialTimeoutMs)]);
        return deps.dial(circuitAddress(relay as NodeId, peer), limited);
      }
      return raceDials(clock, candidates(), through, signal);
    },
    used(relay) {
      proven.add(relay);
      const link = links.get(relay);
      if (link === undefined || watched.has(link)) return;
      watched.add(link);
      watch(relay, link);
    },
  };
}

/** RFC 1918, RFC 4193 and loopback. */
const privateRanges = new BlockList();
privateRanges.addSubnet("10.0.0.0", 8);
privateRanges.addSubnet("172.16.0.0", 12);
privateRanges.addSubnet("192.168.0.0", 16);
privateRanges.addSubnet("127.0.0.0", 8);
privateRanges.addSubnet("fc00::", 7, "ipv6");
privateRanges.addAddress("::1", "ipv6");

function isPrivate(host: string): boolean {
  return privateRanges.check(host, isIPv6(host) ? "ipv6" : "ipv4");
}
