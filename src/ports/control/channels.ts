import type { ChannelTest, ChannelView } from "../../core/notify/view.ts";

/** The notification channels of the cluster's nodes. Nothing returns their addresses or secrets. */
export interface ChannelControl {
  /** Sorted by name. */
  channels(): readonly ChannelView[];
  /** Sends one message, without retries. @throws CHANNEL_UNKNOWN, DELIVERY_FAILED, NODE_AWAY */
  testChannel(name: string): Promise<ChannelTest>;
}
