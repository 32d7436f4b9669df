import type { ChannelView } from "../../core/notify/view.ts";
import { counted } from "../../present/count.ts";
import type { Finding } from "./finding.ts";

/** Reports the channels that cannot deliver, since they cannot report that themselves. */
export function channelFindings(channels: readonly ChannelView[] = []): readonly Finding[] {
  return channels.flatMap(({ name, pending, error }): readonly Finding[] => {
    if (error === null) return [];
    const text = `the channel ${name} has ${counted(pending, "undelivered message")}: ${error}`;
    return [{ about: "notify", state: "bad", text }];
  });
}
