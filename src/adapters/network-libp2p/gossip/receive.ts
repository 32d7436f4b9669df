import { decodeEnvelope } from "../../../contract/wire/envelope.ts";
import { decodeFrame } from "../../../contract/wire/frames.ts";
import type { NodeId } from "../../../core/ids.ts";
import type { Metrics } from "../../../ports/metrics.ts";
import type { NetworkListener } from "../../../ports/network.ts";
import type { Refusals } from "../refusals.ts";
import type { TopicListener } from "./topic.ts";

interface ReceiveDeps {
  readonly metrics: Metrics;
  readonly refusals: Pick<Refusals, "frame" | "newer">;
  readonly listener: () => Pick<NetworkListener, "message">;
}

/** Delivers the broadcast frames in gossip messages, and counts those that are dropped. */
export function createTopicListener({ metrics, refusals, listener }: ReceiveDeps): TopicListener {
  function reject(via: NodeId): false {
    metrics.count("gossip_messages_total", ["malformed"]);
    refusals.frame(via, "it is a malformed gossip message");
    return false;
  }

  return {
    message(via, data) {
      const envelope = decodeEnvelope(data);
      if (envelope === undefined) return reject(via);
      const { from, shouldForward, frame } = envelope;
      const decoded = decodeFrame(frame);
      if (decoded.kind === "unknown") {
        // Nodes of a newer version may depend on this one to pass it on.
        refusals.newer(via, 1);
        return shouldForward;
      }
      // Only a direct stream proves who sent a vote or a probe.
      if (decoded.kind === "malformed" || decoded.value.kind !== "news") return reject(via);
      if (decoded.unknownDeltas > 0) refusals.newer(via, decoded.unknownDeltas);
      metrics.count("gossip_messages_total", ["delivered"]);
      listener().message(from, decoded.value);
      return shouldForward;
    },
    dropped: (why) => metrics.count("gossip_messages_total", [why]),
  };
}
