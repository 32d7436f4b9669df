import type { HeartbeatChannel, MailChannel, WebhookChannel } from "../core/notify/channel.ts";
import type { Message } from "../core/notify/message.ts";

/** Sends messages to systems outside the cluster. */
export interface Courier {
  /**
   * Resolves once the receiver has accepted the message. Settles within `limits.messageSendMsMax`,
   * plus `limits.mailConfirmMsMax` for a mail. An error's message contains none of the channel's
   * secrets, so it may be stored and shown.
   * @throws a `Refusal` if the receiver has answered, and another error if it was not reached
   */
  send(channel: WebhookChannel | HeartbeatChannel | MailChannel, message: Message): Promise<void>;
}

export interface RefusalTerms {
  /** No correction could get this message to those who lack it, so it is not tried again. */
  readonly isFinal?: boolean;
  /** Waiting will not help, but a correction of the channel or at its server may. */
  readonly isLasting?: boolean;
  /** A mail server has refused this mail's recipients or content, and may take other people's. */
  readonly isAboutMail?: boolean;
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
