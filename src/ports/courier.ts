import type { MailChannel, WebhookChannel } from "../core/notify/channel.ts";
import type { Message } from "../core/notify/message.ts";

/** Sends messages to systems outside the cluster. */
export interface Courier {
  /**
   * Resolves once the receiver has accepted the message. Settles within `limits.messageSendMsMax`.
   * An error's message contains none of the channel's secrets, so it may be stored and shown.
   */
  send(channel: WebhookChannel | MailChannel, message: Message): Promise<void>;
}
