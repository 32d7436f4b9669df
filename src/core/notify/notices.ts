// Which messages a record owes. Every node computes the same ones, so sending needs no consensus.
// @see docs/protocol.md#notifications

import { canonicalText } from "../canonical.ts";
import { openQuestions } from "../group/approval.ts";
import type { Hash, NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import { valueIn } from "../named/named.ts";
import { endedElsewhere } from "../record/imported.ts";
import { deliveryState, type Receipt, receiptOf, recoveredBy } from "../record/receipt.ts";
import type { TaskRecord } from "../record/record.ts";
import { carried, awaitsResume, type Value } from "../register/value.ts";
import type { Schedule, SkippedTicks } from "../schedule/schedule.ts";
import type { Watch } from "../schedule/trouble.ts";
import { isGroup } from "../spec/kinds.ts";
import {
  type NotifyEvent,
  notifyEvents,
  type NotifyRule,
  reportsApprovals,
} from "../spec/notify-rule.ts";
import { finishedAt } from "../task/leaves-at.ts";
import { ownerAwayMs } from "../task/lost-owner.ts";
import { isFinal, ownState, type TaskState } from "../task/state.ts";
import { alarmNotices } from "./alarms.ts";
import { channelOf, predatesRecipient, recipientsOf } from "./recipients.ts";

/** One message about one record, for one recipient. */
export interface Notice {
  readonly event: NotifyEvent;
  /** The name of a channel, or its `ownerRecipient`. */
  readonly recipient: string;
  /** The revision of a schedule, the time of an approval or the round of a group. Otherwise 0. */
  readonly about: number;
  /** When the event happened, in Unix milliseconds. */
  readonly since: number;
  readonly receipt: Receipt | undefined;
  /** Set if the receipt is not named after the event. */
  readonly receiptName?: string;
  readonly missed?: SkippedTicks;
  readonly alarm?: {
    readonly reason: string;
    readonly tick: number | undefined;
    readonly advice: readonly string[];
  };
}

/** What a node knows beyond the record. */
export interface NoticeFacts {
  readonly now: number;
  /** Whether the previous task of its series failed. */
  readonly followsFailure: boolean;
  /** If it is a group, its claimed members. */
  readonly claimedMembers?: readonly TaskRecord[];
  /** If it is a schedule that has had trouble. */
  readonly watch?: Watch | undefined;
  isHeartbeat?(channel: string): boolean;
  /** Undefined for a live node. */
  awayMs(node: NodeId): number | undefined;
}

/** Gives only the notices that follow from the record itself. */
export const noFacts: NoticeFacts = { now: 0, followsFailure: false, awayMs: () => undefined };

/** All of a record's messages so far, whether or not they were sent. */
export function noticesOf(record: TaskRecord, facts: NoticeFacts): readonly Notice[] {
  if (awaitsResume(record.decided.value)) return [];
  const { watch } = facts;
  const all = [
    ...ruleNotices(record, facts),
    ...retryNotices(record, facts),
    ...approvalNotices(record),
    ...outcomeNotices(record, facts),
    ...(watch
      ? recipientsOf(record, watch.to).flatMap<Notice>((recipient) =>
          alarmNotices(record, recipient, watch, facts.now),
        )
      : []),
  ].filter(
    ({ recipient, receipt, since }) =>
      receipt !== undefined || !predatesRecipient(record, recipient, since),
  );
  const heartbeats = record.decided.spec.notify?.to.filter((name) => facts.isHeartbeat?.(name));
  return [
    ...all.filter(({ recipient }) => facts.isHeartbeat?.(recipient) !== true),
    ...(heartbeats ?? []).flatMap((recipient) => heartbeatNotices(record, recipient, facts.now)),
  ];
}

/** A monitor hears of successes only, whatever the rule's events are, and of none that is old. */
function heartbeatNotices(record: TaskRecord, recipient: string, now: number): readonly Notice[] {
  // A receipt named `success` would tell the other channels that they are owed that event too.
  const receiptName = "heartbeat";
  const receipt = receiptOf(record, receiptName, recipient);
  const notice = {
    event: "success",
    recipient,
    receiptName,
    about: 0,
    since: finishedAt(record),
  } as const;
  return receipt || isRecentSuccess(record, now) ? [{ ...notice, receipt }] : [];
}

export function isRecentSuccess(record: TaskRecord, now: number): boolean {
  const { workflow, member } = record.decided.spec;
  if (ownState(record) !== "SUCCESS" || endedElsewhere(record) || (workflow && member))
    return false;
  return now - finishedAt(record) < limits.heartbeatAgeMsMax;
}

/** A run has one receipt for each recipient, so its message has all questions that are open. */
function approvalNotices(record: TaskRecord): readonly Notice[] {
  const { spec } = record.decided;
  if (spec.notify === undefined || !reportsApprovals(spec.notify)) return [];
  const isOpen = !isFinal(ownState(record)) && !record.removed;
  const askedAt = Math.max(0, ...(isOpen ? openQuestions(spec) : []).map((each) => each.askedAt));
  return recipientsOf(record, spec.notify.to).flatMap((recipient): Notice[] => {
    const latest = receiptOf(record, "approval", recipient);
    const receipt = latest !== undefined && latest.about >= askedAt ? latest : undefined;
    const about = receipt?.about ?? askedAt;
    const notice = { event: "approval", recipient, about, since: about, receipt } as const;
    return askedAt === 0 && isOwed(notice) ? [] : [notice];
  });
}

/** Every end is an outcome for the queue that submitted the task, even a cancellation. */
function outcomeNotices(record: TaskRecord, facts: NoticeFacts): readonly Notice[] {
  const { publishTo: recipient, key } = record.decided.spec;
  // Retries and the members of a group copy the spec, but not its key.
  if (recipient === undefined || key === undefined || endedElsewhere(record)) return [];
  const state = ownState(record);
  if (!isFinal(state)) return [];
  const event = state === "SUCCESS" ? "success" : "failure";
  const receipt = receiptOf(record, event, recipient);
  return [{ event, recipient, about: 0, since: receipt?.since ?? endTime(record, facts), receipt }];
}

/**
 * A task that was given up without a quorum has no outcome, and so no time. It ends when a node
 * sees that, and the first receipt keeps this time.
 */
function endTime(record: TaskRecord, { now }: NoticeFacts): number {
  return finishedAt(record) || Math.round(now);
}

function ruleNotices(record: TaskRecord, facts: NoticeFacts): readonly Notice[] {
  const { notify } = record.decided.spec;
  if (notify === undefined) return missedNotices(record);
  // An imported task was reported by the cluster in which it ran.
  const happened = endedElsewhere(record)
    ? {}
    : withOutput(record, notify, eventTimes(record, notify, facts));
  const to = recipientsOf(record, notify.to);
  return notifyEvents.flatMap((event) => {
    if (event === "approval") return [];
    const receipts = to.map((recipient) => receiptOf(record, event, recipient));
    const seen = receipts.find((receipt) => receipt !== undefined)?.since;
    const since = seen ?? (notify.on.includes(event) ? happened[event] : undefined);
    if (since === undefined) return [];
    return to
      .map((recipient, index) => ({ event, recipient, about: 0, since, receipt: receipts[index] }))
      .filter((notice) => !endedElsewhere(record) || !isOwed(notice));
  });
}

/**
 * A group is retried under its own id, so it can fail more than once. Those failures share a second
 * receipt.
 */
function retryNotices(record: TaskRecord, facts: NoticeFacts): readonly Notice[] {
  const { spec, value } = record.decided;
  const { notify } = spec;
  if (!notify?.on.includes("failure") || !isGroup(spec) || endedElsewhere(record)) return [];
  const failedAt = eventTimes(record, notify, facts).failure ?? 0;
  // An upgrade must not report the retries of long ago.
  const isRecent = facts.now - failedAt < limits.retryFailureAgeMsMax;
  return recipientsOf(record, notify.to).flatMap((recipient): Notice[] => {
    const notice = { event: "failure", recipient, receiptName: "retry-failure" } as const;
    const receipt = receiptOf(record, notice.receiptName, recipient);
    const told = receipt ?? firstFailureReceipt(record, recipient);
    if (told === undefined) return [];
    // A message that is sent after this failure describes it already.
    const isUntold = !isOwed({ receipt: told }) && told.about < value.n && told.at < failedAt;
    if (isUntold && isRecent)
      return [{ ...notice, about: value.n, since: failedAt, receipt: undefined }];
    return receipt ? [{ ...notice, about: receipt.about, since: receipt.since, receipt }] : [];
  });
}

/** The channel's receipt stands in if the group failed before its person became a recipient. */
function firstFailureReceipt(record: TaskRecord, recipient: string): Receipt | undefined {
  const shared = receiptOf(record, "failure", channelOf(recipient));
  const isEarlier = shared !== undefined && predatesRecipient(record, recipient, shared.since);
  return receiptOf(record, "failure", recipient) ?? (isEarlier ? shared : undefined);
}

export function isOwed({ receipt }: Pick<Notice, "receipt">): boolean {
  return deliveryState(receipt) === "pending";
}

/** The same on every node and in every retry. */
export function noticeId(
  hash: Hash,
  record: TaskRecord,
  { event, recipient, about }: Notice,
): string {
  // An idempotency key gives successive tasks the same id.
  const parts = ["notice", record.id, String(record.createdAt), event, recipient, about];
  return `msg_${hash(canonicalText(parts)).slice(0, 32)}`;
}

export function summaryId(hash: Hash, ids: readonly string[]): string {
  return `msg_${hash(canonicalText(["summary", ...ids.toSorted()])).slice(0, 32)}`;
}

/** A cancelled task is neither a success nor a failure. */
export function isFailure(state: TaskState): boolean {
  return isFinal(state) && state !== "SUCCESS" && state !== "STOPPED";
}

/** A run that expired under its catch-up policy. Its schedule reports that, once for a series. */
export function isMissedRun(record: TaskRecord): boolean {
  const { startBy, expires, notify } = record.decided.spec;
  const isReported = notify?.on.includes("missed") === true;
  return isReported && startBy !== undefined && !expires && ownState(record) === "EXPIRED";
}

type EventTimes = Partial<Record<NotifyEvent, number | undefined>>;

/** The message about a task's end has its output, so no second one is needed. */
function withOutput(record: TaskRecord, { on }: NotifyRule, times: EventTimes): EventTimes {
  const isSent = (["success", "failure", "lost"] as const).some(
    (event) => times[event] !== undefined && on.includes(event),
  );
  const hasRun = record.started[record.decided.value.n] !== undefined;
  return isSent || !hasRun ? times : { ...times, output: finishedAt(record) || undefined };
}

function eventTimes(record: TaskRecord, rule: NotifyRule, facts: NoticeFacts): EventTimes {
  const state = ownState(record);
  const endedAt = finishedAt(record);
  const dueAt = overdueAt(record) ?? Infinity;
  const overdue = dueAt <= (endedAt || facts.now) ? dueAt : undefined;
  if (!isFinal(state)) {
    const inMs = lostInMs(record, facts) ?? Infinity;
    return { overdue, lost: inMs <= 0 ? Math.round(facts.now + inMs) : undefined };
  }
  const at = endTime(record, facts);
  if (state === "SUCCESS") {
    const isRecovery = facts.followsFailure || wasReportedBroken(record, rule);
    return { overdue, success: at, recovery: isRecovery ? at : undefined };
  }
  return isFailure(state) && !isMissedRun(record)
    ? { overdue, ...failureTimes(record, state, rule, at) }
    : { overdue };
}

/** A group is retried under its own id, so the failure that it recovers from is its own. */
function wasReportedBroken(record: TaskRecord, { to }: NotifyRule): boolean {
  const has = (event: NotifyEvent): boolean =>
    recipientsOf(record, to).some((recipient) => receiptOf(record, event, recipient) !== undefined);
  if (has("lost")) return true;
  return isGroup(record.decided.spec) && has("failure") && recoveredBy(record) === undefined;
}

function failureTimes(
  { decided: { value } }: TaskRecord,
  state: TaskState,
  rule: NotifyRule,
  at: number,
) {
  if (state === "SKIPPED" && value.phase === "CLOSED" && value.n === 0) {
    // Its dependencies kept it from running. That is a failure only if it needed them to succeed.
    return value.outcome?.kind === "error" ? { failure: at } : {};
  }
  const isLost = (state === "LOST" || state === "SKIPPED") && rule.on.includes("lost");
  return isLost ? { lost: at } : { failure: at };
}

/** When the current wait or the current attempt becomes too long. */
export function overdueAt(record: TaskRecord): number | undefined {
  const { spec, value: decided } = record.decided;
  const overdueMs = spec.notify?.overdueMs;
  const value = carried(decided);
  if (overdueMs === undefined || (record.removed && value.phase !== "CLOSED")) return undefined;
  const startedAt = record.started[value.n]?.at;
  if (value.phase === "CLOSED") return startedAt && startedAt + overdueMs;
  if (record.forced || (value.phase === "OPEN" && value.paused)) return undefined;
  if (value.phase === "CLAIMED" && startedAt !== undefined) return startedAt + overdueMs;
  return waitingSince(record, value) + overdueMs;
}

function waitingSince(record: TaskRecord, value: Value): number {
  const { spec } = record.decided;
  const ends = Object.values(record.ended).map(({ at }) => at);
  const retryAt = value.phase === "OPEN" ? value.notBefore : undefined;
  // A claim follows the retry delay, which its value no longer shows.
  const delayMs = value.phase === "CLAIMED" && ends.length > 0 ? spec.retry.delayMsMax : 0;
  const times = [record.createdAt, spec.notBefore ?? 0, retryAt ?? 0, ...ends];
  return Math.max(...times) + delayMs;
}

/**
 * How long until a task on an unreachable node counts as lost, and with it its group. Undefined if
 * its node is alive.
 */
export function lostInMs(
  record: TaskRecord,
  { awayMs, claimedMembers = [] }: Pick<NoticeFacts, "awayMs" | "claimedMembers">,
): number | undefined {
  const times = [record, ...claimedMembers].flatMap((task) => attemptLostInMs(task, awayMs) ?? []);
  return times.length === 0 ? undefined : Math.min(...times);
}

function attemptLostInMs(
  { decided: { value: decided, spec }, removed }: TaskRecord,
  awayMs: NoticeFacts["awayMs"],
): number | undefined {
  const value = carried(decided);
  const away = value.phase === "CLAIMED" && !removed ? awayMs(value.owner) : undefined;
  // The other policies act by themselves after `ownerAwayMs`, unless the voters have no quorum.
  return away === undefined ? undefined : ownerAwayMs * (spec.onLost === "hold" ? 1 : 3) - away;
}

/**
 * A schedule keeps one receipt for each channel, so that its record does not grow. Its messages are
 * therefore sent in order, and those before the receipt's are no longer listed. Oldest first.
 */
function missedNotices(record: TaskRecord): readonly Notice[] {
  return (valueIn(record, "schedule")?.skipped ?? []).flatMap((missed) => {
    const { to = [], revision: about = 0, at: since = 0 } = missed.notify ?? {};
    return recipientsOf(record, to).flatMap((recipient): Notice[] => {
      const latest = receiptOf(record, "missed", recipient);
      if (latest !== undefined && latest.about > about) return [];
      const receipt = latest?.about === about ? latest : undefined;
      return [{ event: "missed", recipient, about, since, receipt, missed }];
    });
  });
}

/** Records who must hear of these missed ticks, so that a later edit does not change it. */
export function withMissedNotice(
  schedule: Schedule,
  missed: SkippedTicks,
  rule: NotifyRule | undefined,
  stamp: { readonly revision: number; readonly at: number },
): Schedule {
  if (rule === undefined || rule.to.length === 0 || !rule.on.includes("missed")) return schedule;
  const stamped = { ...missed, notify: { ...stamp, to: rule.to } };
  return { ...schedule, skipped: schedule.skipped.map((one) => (one === missed ? stamped : one)) };
}
