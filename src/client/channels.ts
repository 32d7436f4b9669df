import type { ChannelTest, ChannelView } from "../core/notify/view.ts";
import type { Http } from "./http.ts";

export interface ChannelRequests {
  channels(): Promise<readonly ChannelView[]>;
  /** Sends a test message, and rejects with DELIVERY_FAILED if the receiver does not accept it. */
  testChannel(name: string): Promise<ChannelTest>;
}

export function channelRequests(http: Http): ChannelRequests {
  return {
    channels: () => http.json({ method: "GET", path: "/channel/" }),
    testChannel: (name) =>
      http.json({ method: "POST", path: `/channel/${encodeURIComponent(name)}/test` }),
  };
}
