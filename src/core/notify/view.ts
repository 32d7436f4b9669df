import type { Hash } from "../ids.ts";
import { deliveryState, type Receipt } from "../record/receipt.ts";
import type { TaskRecord } from "../record/record.ts";
import { rfc3339 } from "../rfc3339.ts";
import type { NotificationView } from "../task/task-view.ts";
import { isOwed, type Notice, noticeId } from "./notices.ts";
import { addressee, channelOf, isOwnerRecipient } from "./recipients.ts";

/** A channel of the cluster. It has no address, because that can be a secret. */
export interface ChannelView {
  readonly name: string;
  readonly kind: string;
  /** Set if it gets the alerts of schedules that name no channels. */
  readonly isDefault?: boolean;
  /** The live nodes that have it, in the order in which they take turns. */
  readonly nodes: readonly string[];
  /** Those on which it has `{owner}`. Absent if there are none. */
  readonly ownerNodes?: readonly string[];
  /** Messages that have not been delivered yet. */
  readonly pending: number;
  /** Why one of them has not, or else why the latest message did not reach everybody. */
  readonly error: string | null;
  /** Set while its pending messages wait because the receiver has failed. */
  readonly pausedUntil?: string;
}

/** The wait for a failing receiver. `until` is in Unix milliseconds, and `error` is public. */
export interface ShownPause {
  readonly until: number;
  readonly error: string;
}

/** A test message that was delivered. */
export interface ChannelTest {
  readonly id: string;
  readonly channel: string;
  readonly node: string;
  /** Set if the channel has `{owner}`: the caller, or null if they have no account. */
  readonly account?: string | null;
}

export function describeNoChannel(name: string): string {
  return `no live node has the channel ${channelOf(name)}${isOwnerRecipient(name) ? " with {owner}" : ""}`;
}

export function describeOnlyOwners(channel: string): string {
  return `the channel ${channel} writes only to people with an account`;
}

/** A message that was never tried has only the reason of its pause. */
function errorOf(receipt: Receipt | undefined, pause: ShownPause | undefined): string | null {
  return receipt?.withheld ?? receipt?.error ?? pause?.error ?? null;
}

export function toNotificationView(
  hash: Hash,
  record: TaskRecord,
  notice: Notice,
  hasSender: (recipient: string) => boolean,
  pauseOf: (channel: string, account: string | undefined) => ShownPause | undefined,
): NotificationView {
  const { event, recipient, receipt } = notice;
  const account = addressee(record, recipient);
  const isStuck = isOwed(notice) && !hasSender(recipient);
  const pause = isOwed(notice) && !isStuck ? pauseOf(channelOf(recipient), account) : undefined;
  return {
    id: noticeId(hash, record, notice),
    event,
    channel: channelOf(recipient),
    ...(account !== undefined && { account }),
    state: receipt?.withheld === undefined ? deliveryState(receipt) : "withheld",
    at: receipt === undefined ? null : rfc3339(receipt.at),
    node: receipt?.node ?? null,
    error: isStuck ? describeNoChannel(recipient) : errorOf(receipt, pause),
    ...(pause && { pausedUntil: rfc3339(pause.until) }),
    summary: receipt?.summary ?? null,
  };
}
