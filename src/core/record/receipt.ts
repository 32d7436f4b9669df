import type { TaskId } from "../ids.ts";
import type { TaskRecord } from "./record.ts";

/** In the order in which one supersedes another. */
export const deliveryStates = ["pending", "failed", "delivered"] as const;
export type DeliveryState = (typeof deliveryStates)[number];

/**
 * What became of a message. It is stored in the extension field `notify@EVENT@CHANNEL`, which any
 * node may write. Every version keeps the greater of two receipts, and compares their fields in
 * alphabetical order: so `about` decides first, then `advance`, then `at`.
 */
export interface Receipt {
  /** As in `Notice`. */
  readonly about: number;
  /** An index into `deliveryStates`. */
  readonly advance: number;
  /** Unix milliseconds. */
  readonly at: number;
  /** The name of the node that wrote it. */
  readonly node: string;
  /** When the event happened, which the record may not show later. */
  readonly since: number;
  readonly error?: string;
  /** The id of the summary that replaced the message. */
  readonly summary?: string;
  /** Why the message was not sent, although it counts as delivered. */
  readonly withheld?: string;
  /** The receiver has asked for no further try before this time. */
  readonly retryAt?: number;
  /** This failure has paused the channel on `node`, or only this recipient, until that time. */
  readonly pausedUntil?: number;
  readonly pausesOnlyRecipient?: boolean;
  /** Hashes of the recipients of a mail who have it already. */
  readonly reached?: string;
  /** For a failure: its number in a row of failures, and when the channel last heard of those. */
  readonly failures?: number;
  readonly toldAt?: number;
}

/** The year 9999, beyond which RFC 3339 has no dates. */
const timeMax = 253_370_764_800_000;
const fieldPrefix = "notify@";
const recoveredField = `${fieldPrefix}recovered`;

export function isReceiptField(name: string): boolean {
  return name.startsWith(fieldPrefix);
}

export function receiptField(event: string, channel: string): string {
  return `${fieldPrefix}${event}@${channel}`;
}

/** Ignores a malformed receipt, because no schema checks extension fields. */
export function receiptOf(record: TaskRecord, event: string, channel: string): Receipt | undefined {
  const value: unknown = Reflect.get(record, receiptField(event, channel));
  if (typeof value !== "object" || value === null) return undefined;
  const { about, advance, at, since, node, ...rest }: Partial<Record<string, unknown>> = value;
  const { error = "", summary = "", withheld = "", reached = "" } = rest;
  const { retryAt = 0, pausedUntil = 0, failures = 0, toldAt = 0 } = rest;
  const isValid =
    [about, advance, at, since, retryAt, pausedUntil, failures, toldAt].every(isTimeOrCount) &&
    [node, error, summary, withheld, reached].every((text) => typeof text === "string");
  return isValid ? (value as Receipt) : undefined;
}

/** All of a record's receipts, each with its channel. */
export function receiptsIn(record: TaskRecord): readonly (readonly [string, Receipt])[] {
  return Object.keys(record)
    .filter(isReceiptField)
    .flatMap((field) => {
      const [, event = "", channel = ""] = field.split("@");
      const receipt = receiptOf(record, event, channel);
      return receipt ? [[channel, receipt] as const] : [];
    });
}

function isTimeOrCount(value: unknown): boolean {
  return typeof value === "number" && value >= 0 && value < timeMax;
}

export function deliveryState(receipt: Receipt | undefined): DeliveryState {
  return deliveryStates[receipt?.advance ?? 0] ?? "delivered";
}

/**
 * The field that tells a failed task which success was reported as its recovery. Without it, the
 * next success would be reported too once that one is deleted.
 */
export function recoveredFields(success: TaskId): Readonly<Record<string, unknown>> {
  return { [recoveredField]: success };
}

export function recoveredBy(failure: TaskRecord): string | undefined {
  const value: unknown = Reflect.get(failure, recoveredField);
  return typeof value === "string" ? value : undefined;
}
