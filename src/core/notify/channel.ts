/** One `[channels.NAME]` table of a node's configuration. It contains secrets. */
export type ChannelConfig =
  | WebhookChannel
  | HeartbeatChannel
  | MailChannel
  | TaskChannel
  | QueueChannel;

export const webhookFormats = [
  "json",
  "slack",
  "discord",
  "teams",
  "google-chat",
  "ntfy",
  "telegram",
  "gotify",
  "pushover",
] as const;

/** These servers take the recipient in the body. The channel has it in the query of its URL. */
export const recipientParameters: Partial<Record<WebhookChannel["format"], readonly string[]>> = {
  telegram: ["chat_id"],
  pushover: ["token", "user"],
};

export interface Alerting {
  /** It gets the alerts of every schedule that names no channels. */
  readonly isDefault?: true;
  /** Set if the repeated failures of a schedule are folded: the time between reminders. */
  readonly remindMs?: number;
}

export interface Endpoint {
  readonly url: string;
  /** The names are in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The only CA certificates to trust, in PEM. */
  readonly ca?: string;
}

export interface WebhookChannel extends Endpoint, Alerting {
  readonly kind: "webhook";
  /** The signing key in base64. */
  readonly secret?: string;
  readonly format: (typeof webhookFormats)[number];
}

/** An outside monitor, which raises its alarm when the calls stop. */
export interface HeartbeatChannel extends Endpoint {
  readonly kind: "heartbeat";
}

export interface MailChannel extends Alerting {
  readonly kind: "mail";
  readonly host: string;
  readonly port: number;
  /** `auto` uses STARTTLS if the server offers it, and never has a `login`. */
  readonly tls: "auto" | "starttls" | "implicit" | "none";
  /** The only CA certificates to trust, in PEM. */
  readonly ca?: string;
  readonly login?: { readonly user: string; readonly password: string };
  /** The name with which the node greets the server, if it is not the default. */
  readonly helo?: string;
  readonly from: string;
  /** The fixed addresses. Empty only with `toOwner`. */
  readonly to: readonly string[];
  /** The address that has `{owner}`. */
  readonly toOwner?: string;
}

export interface TaskChannel extends Alerting {
  readonly kind: "task";
  readonly type: string;
}

/** Takes the outcomes of a queue plug-in's tasks. It comes from `outcomes` in `[plugins.NAME]`. */
export interface QueueChannel {
  readonly kind: "queue";
}

/** The address in `ops@example.org` or `Ops <ops@example.org>`. */
export function bareAddress(given: string): string {
  return /^[^<>,;]*<([^<>]*)>$/.exec(given)?.[1] ?? given;
}

/** The kind of each channel, which is all that may be shown or announced. */
export function channelKinds(
  channels: Readonly<Record<string, ChannelConfig>>,
): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(channels).map(([name, { kind }]) => [name, kind]));
}

export function defaultChannelsIn(
  channels: Readonly<Record<string, ChannelConfig>>,
): readonly string[] {
  return Object.entries(channels).flatMap(([name, channel]) =>
    "isDefault" in channel ? name : [],
  );
}
