// A channel has up to two recipients for a record: its fixed addresses, named like the channel, and
// the record's person, named `CHANNEL/owner`. Each has its own messages and receipts.
// @see docs/protocol.md#notifications

import { shortIdDigits } from "../ids.ts";
import { valueIn } from "../named/named.ts";
import { deliveryState, type Receipt, receiptField, receiptsIn } from "../record/receipt.ts";
import type { TaskRecord } from "../record/record.ts";

/** No channel's name has a slash. */
const ownerSuffix = "/owner";

export function ownerRecipient(channel: string): string {
  return channel + ownerSuffix;
}

export function isOwnerRecipient(recipient: string): boolean {
  return recipient.endsWith(ownerSuffix);
}

export function channelOf(recipient: string): string {
  return isOwnerRecipient(recipient) ? recipient.slice(0, -ownerSuffix.length) : recipient;
}

export function accountIn(record: TaskRecord): string | undefined {
  return (valueIn(record, "schedule") ?? record.decided.spec).account;
}

/** The person who gets this recipient's messages. Undefined for the fixed addresses. */
export function addressee(record: TaskRecord, recipient: string): string | undefined {
  return isOwnerRecipient(recipient) ? accountIn(record) : undefined;
}

export function recipientsOf(record: TaskRecord, channels: readonly string[]): readonly string[] {
  if (accountIn(record) === undefined) return channels;
  return channels.flatMap((channel) =>
    subscribedAfter(record, channel) === undefined ? channel : [channel, ownerRecipient(channel)],
  );
}

/** Set if the record's person is a recipient of this channel, for the events after this time. */
export function subscribedAfter(record: TaskRecord, channel: string): number | undefined {
  const value: unknown = Reflect.get(record, receiptField("owner", channel));
  return typeof value === "number" ? value : undefined;
}

export function predatesRecipient(record: TaskRecord, recipient: string, at: number): boolean {
  return isOwnerRecipient(recipient) && at < (subscribedAfter(record, channelOf(recipient)) ?? 0);
}

/**
 * The field that makes the person a recipient. It leaves out what the channel had sent before
 * `configuredAt`, so that adding `{owner}` to a channel repeats nothing.
 */
export function subscription(
  record: TaskRecord,
  channel: string,
  configuredAt: number,
): readonly [field: string, after: number] {
  const sentAt = receiptsIn(record)
    .filter(([name, receipt]) => name === channel && deliveryState(receipt) !== "pending")
    .map(([, { at }]) => at)
    .filter((at) => at < configuredAt);
  return [receiptField("owner", channel), Math.max(0, ...sentAt)];
}

/** A server that refuses a person's mail may quote it, so others learn only where to look. */
export function publicError(
  record: TaskRecord,
  recipient: string,
  receipt: Receipt | undefined,
): string | undefined {
  if (receipt?.error === undefined || !isOwnerRecipient(recipient)) return receipt?.error;
  const { named } = record.decided.spec;
  const show = named ? `schedule show ${named.name}` : `show ${record.id.slice(0, shortIdDigits)}`;
  return `a mail to ${accountIn(record) ?? "a person"} failed; \`blanket ${show}\` says why`;
}
