// The names that tie a task to the queue plug-in that submitted it.

/** The colon keeps it apart from the names of configured channels. */
export function queueChannel(plugin: string): string {
  return `queue:${plugin}`;
}

export function isQueueChannel(channel: string): boolean {
  return channel.startsWith("queue:");
}

/** The idempotency key of a message. */
export function queueKey(plugin: string, messageId: string): string {
  return `${queueChannel(plugin)}:${messageId}`;
}

export function messageIdOf(channel: string, key: string): string {
  return key.slice(channel.length + 1);
}

/** How the task of a message ended. @see docs/plugins-reference.md#queue-plug-ins */
export interface QueueOutcome {
  /** The message's id. */
  readonly id: string;
  readonly task: string;
  readonly state: string;
  readonly exit_code: number | null;
  readonly reason: string | null;
  readonly node: string | null;
  readonly ended_at: string;
  /** For a failed group: as in a message, but with `exit_code`. */
  readonly failed?: readonly object[] | null;
}
