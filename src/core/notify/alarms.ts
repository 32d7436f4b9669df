// The messages about a schedule whose ticks do not start. They need no quorum, because its loss is
// one of the causes. @see docs/protocol.md#notifications

import { deliveryState, type Receipt, receiptOf } from "../record/receipt.ts";
import type { TaskRecord } from "../record/record.ts";
import { cursorAheadMsMax } from "../schedule/step.ts";
import type { Watch } from "../schedule/trouble.ts";

/** The name of an alarm's receipt. Its event is `missed`, whose receipt counts revisions. */
export const alarmReceipt = "stuck";

/** A channel's latest alarm, and then its recovery. */
export function alarmNotices(
  record: TaskRecord,
  recipient: string,
  { alarm, recoveredAt = 0 }: Watch,
  now: number,
) {
  const receipt = receiptOf(record, alarmReceipt, recipient);
  const { reason = "its ticks did not start in time", tick, advice = [] } = alarm ?? {};
  const message = {
    event: "missed",
    recipient,
    receiptName: alarmReceipt,
    alarm: { reason, tick, advice },
  } as const;
  if (alarm && isUntold(alarm, receipt, now)) {
    const about = Math.max(alarm.tick, (receipt?.about ?? 0) + 1);
    return [{ ...message, about, since: alarm.since, receipt: undefined }];
  }
  if (receipt === undefined) return [];
  const { about, since } = receipt;
  return [
    { ...message, about, since, receipt },
    ...recovery(record, recipient, receipt, recoveredAt),
  ];
}

function isUntold(
  alarm: NonNullable<Watch["alarm"]>,
  receipt: Receipt | undefined,
  now: number,
): boolean {
  if (receipt === undefined) return true;
  // A receipt from a clock that was far ahead must not silence the channel until its time.
  const isOutdated = alarm.workedAt > receipt.since || receipt.since > now + cursorAheadMsMax;
  return isOutdated && alarm.since !== receipt.since;
}

function recovery(record: TaskRecord, recipient: string, alarm: Receipt, recoveredAt: number) {
  const { about } = alarm;
  const latest = receiptOf(record, "recovery", recipient);
  const receipt = latest && latest.about >= about ? latest : undefined;
  const isDue = recoveredAt > alarm.since && deliveryState(alarm) !== "pending";
  const since = receipt?.since ?? recoveredAt;
  return receipt || isDue ? [{ event: "recovery", recipient, about, since, receipt } as const] : [];
}
