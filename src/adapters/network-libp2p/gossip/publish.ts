import { encodeEnvelope } from "../../../contract/wire/envelope.ts";
import type { NodeId } from "../../../core/ids.ts";
import type { Metrics } from "../../../ports/metrics.ts";
import { meshDegree, type Topic } from "./topic.ts";

export interface PublishDeps {
  readonly self: NodeId;
  readonly metrics: Metrics;
  readonly topic: Pick<Topic, "publish" | "subscribers">;
  /** Sends the frame on the peer's control stream. Returns false if that is not possible. */
  readonly sendDirectly: (to: NodeId) => boolean;
}

/**
 * Publishes a broadcast frame on the topic. Members that have not subscribed yet get it
 * on their control stream.
 *
 * In a small cluster, forwarding would save the publisher a few copies and cost the others many.
 * The frame then goes to every subscriber, and is forwarded only if some member has no link.
 */
export async function publishFrame(
  { self, metrics, topic, sendDirectly }: PublishDeps,
  members: readonly NodeId[],
  frame: Uint8Array,
): Promise<void> {
  const subscribers = topic.subscribers();
  const unreached = members.filter((id) => !subscribers.has(id) && !sendDirectly(id));
  if (subscribers.size === 0) return;
  const isSmall = subscribers.size <= 2 * meshDegree.max;
  const shouldForward = !isSmall || unreached.length > 0;
  const envelope = encodeEnvelope({ from: self, shouldForward, frame });
  const recipients = await topic.publish(envelope, isSmall ? "all" : "mesh");
  metrics.count("gossip_messages_total", ["published"]);
  metrics.count("gossip_copies_published_total", [], recipients.length);
  if (!isSmall) return;
  // A subscriber whose stream has just broken.
  for (const id of subscribers) if (!recipients.includes(id)) sendDirectly(id);
}
