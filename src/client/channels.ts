import type { ChannelTest, ChannelView } from "../core/notify/view.ts";
import { apiOf, noTimeout } from "./api/call.ts";
import type { Http } from "./http.ts";

export interface ChannelRequests {
  channels(): Promise<readonly ChannelView[]>;
  /** Sends a test message, and rejects with DELIVERY_FAILED if the receiver does not accept it. */
  testChannel(name: string): Promise<ChannelTest>;
}

export function channelRequests(http: Http): ChannelRequests {
  const api = apiOf(http);
  return {
    channels: () => api("GET /channel/"),
    testChannel: (name) => api("POST /channel/:name/test", { name }, undefined, noTimeout),
  };
}
