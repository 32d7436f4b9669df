import { hash } from "node:crypto";

import { type GossipSub, gossipsub, TopicValidatorResult } from "@libp2p/gossipsub";
import { type Identify, identify } from "@libp2p/identify";
import type { Connection, Stream } from "@libp2p/interface";
import type { Libp2p } from "libp2p";

import { envelopeBytesMax } from "../../../contract/wire/envelope.ts";
import type { NodeId } from "../../../core/ids.ts";
import { limits } from "../../../core/limits.ts";
import { meshDegree, type Topic, type TopicListener } from "./topic.ts";

type GossipNode = Libp2p<{ identify: Identify; pubsub: GossipSub }>;

/** The services to create a libp2p node with, and the topic on that node. Loads gossipsub. */
export function gossipsubTopic(name: string, listener: TopicListener) {
  const copies = createCopyCounter(listener);

  /** Gossipsub calls this for each copy, and drops the copy if it throws. */
  function inboundTransform(topic: string, data: Uint8Array): Uint8Array {
    if (topic !== name || data.length > envelopeBytesMax) {
      listener.dropped(topic === name ? "oversized" : "foreign");
      throw new Error("the gossip message was dropped");
    }
    copies.arrived();
    return data;
  }

  const dataTransform = {
    inboundTransform,
    outboundTransform: (_: string, data: Uint8Array) => data,
  };
  return {
    services: {
      // Gossipsub opens its streams on the first connection that is identified. If two nodes dial
      // each other at once, that may be the one that is closed. So `attach` names the connection.
      identify: identify({ runOnConnectionOpen: false }),
      pubsub: gossipsub({ ...settings, dataTransform }),
    },
    /** Call after the node has started. */
    subscribe(node: GossipNode): void {
      const { pubsub } = node.services;
      // A validator is the only hook that can keep a message from being forwarded.
      pubsub.topicValidators.set(name, (via, { data }) => {
        copies.wasFirst();
        const shouldForward = listener.message(via.toString() as NodeId, data);
        return shouldForward ? TopicValidatorResult.Accept : TopicValidatorResult.Ignore;
      });
      pubsub.subscribe(name);
    },
    on: (node: GossipNode): Topic => topicOn(node, name),
  };
}

function topicOn({ services }: GossipNode, name: string): Topic {
  const { pubsub } = services;
  const subscribers = () =>
    new Set(pubsub.getSubscribers(name).map((id) => id.toString() as NodeId));
  // The interface omits the options that the implementation takes.
  const publish: (
    topic: string,
    data: Uint8Array,
    options: { readonly floodPublish: boolean },
  ) => ReturnType<GossipSub["publish"]> = pubsub.publish.bind(pubsub);
  return {
    subscribers,
    async publish(data, to) {
      const { recipients } = await publish(name, data, { floodPublish: to === "all" });
      return recipients.map((id) => id.toString() as NodeId);
    },
    async attach(connection) {
      try {
        const { protocols } = await services.identify.identify(connection);
        return protocols.some(isGossip);
      } catch (error) {
        if (error instanceof Error && error.name === "UnsupportedProtocolError") return false;
        throw error;
      }
    },
    hasStreams(connection) {
      const open = gossipStreams(connection).filter(
        ({ writeStatus }) => writeStatus === "writable",
      );
      return new Set(open.map(({ direction }) => direction)).size === 2;
    },
    detach(connection) {
      for (const stream of gossipStreams(connection)) stream.abort(new Error("gossip was reset"));
    },
  };
}

function gossipStreams(connection: Connection): readonly Stream[] {
  return connection.streams.filter(({ protocol }) => isGossip(protocol));
}

function isGossip(protocol: string): boolean {
  return protocol.startsWith("/meshsub/");
}

/**
 * Gossipsub does not report duplicates. They are the copies that have not reached the validator by
 * the end of the event loop's turn.
 */
function createCopyCounter(listener: TopicListener) {
  let unvalidated = 0;
  let isDue = false;

  function report(): void {
    isDue = false;
    for (; unvalidated > 0; unvalidated -= 1) listener.dropped("duplicate");
  }

  return {
    arrived(): void {
      unvalidated += 1;
      if (!isDue) setImmediate(report);
      isDue = true;
    },
    wasFirst: (): void => void (unvalidated -= 1),
  };
}

/** @see docs/decisions/0010-gossipsub.md */
const settings: Parameters<typeof gossipsub>[0] = {
  D: meshDegree.target,
  Dlo: meshDegree.min,
  Dhi: meshDegree.max,
  Dout: 1,
  Dscore: 2,
  // Peers outside the mesh that are told the ids of recent messages, at each heartbeat.
  Dlazy: 2,
  gossipFactor: 0,
  heartbeatInterval: 700,
  // The default of a minute can leave a node without a mesh after many nodes start at once.
  pruneBackoff: 5_000,
  seenTTL: 30_000,
  floodPublish: false,
  // Otherwise, control messages for one peer are sent to the others too.
  batchPublish: true,
  allowPublishToZeroTopicPeers: true,
  ignoreDuplicatePublishError: true,
  fallbackToFloodsub: false,
  tagMeshPeers: false,
  // Frames are small, so asking peers not to send one costs as much as receiving it.
  idontwantMinDataSize: Number.POSITIVE_INFINITY,
  // The handshake has proved that every peer is a member.
  globalSignaturePolicy: "StrictNoSign",
  // The default hashes with WebCrypto, which is asynchronous and 40 times slower.
  msgIdFn: ({ data }) => hash("sha256", data, "buffer").subarray(0, 20),
  // Exceeding either limit ends the stream, which the watchdog then reopens.
  maxInboundDataLength: limits.gossipUnsentBytesMax,
  maxOutboundBufferSize: limits.gossipUnsentBytesMax,
  // Scores defend a public network. Here they would silence members that share an address.
  scoreParams: { IPColocationFactorWeight: 0, behaviourPenaltyWeight: 0 },
  scoreThresholds: { gossipThreshold: -1e6, publishThreshold: -1e7, graylistThreshold: -1e8 },
};
