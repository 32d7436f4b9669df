import type { ChannelTest, ChannelView } from "../../core/notify/view.ts";

/** The notification channels of the cluster's nodes. Nothing returns their addresses or secrets. */
export interface ChannelControl {
  /** Sorted by name. */
  channels(): readonly ChannelView[];
  /**
   * Sends one message, without retries. `account` is the caller's, and fills `{owner}`.
   * @throws CHANNEL_UNKNOWN, DELIVERY_FAILED, NODE_AWAY
   */
  testChannel(name: string, account?: string): Promise<ChannelTest>;
}
