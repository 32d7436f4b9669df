import type { HeartbeatChannel, MailChannel, WebhookChannel } from "../core/notify/channel.ts";
import type { Message } from "../core/notify/message.ts";

/** Sends messages to systems outside the cluster. */
export interface Courier {
  /**
   * Resolves once the receiver has accepted the message. Settles within `limits.messageSendMsMax`,
   * plus `limits.mailConfirmMsMax` for a mail. An error's message contains none of the channel's
   * secrets, so it may be stored and shown.
   * @throws a `Refusal` if the receiver has said more than "not now"
   */
  send(channel: WebhookChannel | HeartbeatChannel | MailChannel, message: Message): Promise<void>;
}

interface RefusalTerms {
  /** Another try would change nothing. */
  readonly isFinal?: boolean;
  readonly retryAfterMs?: number;
  /** Those of a mail channel's `to` who have accepted the mail. */
  readonly accepted?: readonly string[];
}

export class Refusal extends Error {
  readonly terms: RefusalTerms;

  constructor(message: string, terms: RefusalTerms) {
    super(message);
    this.terms = terms;
  }
}
