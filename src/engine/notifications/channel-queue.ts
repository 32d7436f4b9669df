import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { ownerRecipient } from "../../core/notify/recipients.ts";
import { describeNoChannel } from "../../core/notify/view.ts";
import { isQueueChannel } from "../../core/plugin/queue.ts";
import { typeKeyOf } from "../../core/spec/submitted-file.ts";
import {
  channelNodes,
  type ChannelNodesDeps,
  isHeartbeat,
  senders,
} from "../membership/channel-nodes.ts";
import type { ExpiryTime } from "../membership/cluster-time.ts";
import { compose, type Owed } from "./compose.ts";
import type { Destination, FailedTry } from "./pauses.ts";
import { publishOutcomes } from "./publish.ts";
import { type ReceiptDeps, type ReceiptDetails, storeReceipts } from "./receipts.ts";
import { recipientHash, type SendDeps, sendMessage } from "./send.ts";
import { judgedAfter, needsVerdict, type VerdictDeps, verdictOn } from "./verdicts.ts";

export type ChannelQueueDeps = ChannelNodesDeps &
  VerdictDeps &
  ReceiptDeps &
  SendDeps & { readonly expiryTime: ExpiryTime };

/**
 * The undelivered messages of one destination. Every node keeps one, and sends from it when its
 * turn comes. @see docs/protocol.md#notifications
 */
export interface ChannelQueue {
  /** Replaces the messages of one record. */
  set(record: TaskId, owed: readonly Owed[]): void;
  all(): readonly Owed[];
  /** Whether it holds no messages and no memory of a recent storm. */
  isIdle(): boolean;
  /** Makes at most one try. Returns whether another may follow at once. Calls must not overlap. */
  work(): Promise<boolean>;
}

/** Times are monotonic. */
interface Entry {
  owed: Owed;
  readonly seenAt: number;
  /** When this node last failed to send it. */
  failedAt?: number;
}

interface State extends Destination {
  readonly deps: ChannelQueueDeps;
  readonly recipient: string;
  /** Reads these records from other nodes, and updates the queues. */
  readonly refresh: (ids: readonly TaskId[]) => Promise<void>;
  readonly entries: Map<TaskId, readonly Entry[]>;
  /** Two token buckets, each as the time at which it is full again. The second is for news. */
  fullAt: number;
  newsFullAt: number;
  /** When the channel last heard of a failure or the output of each job. Oldest first. */
  readonly heard: Map<string, number>;
}

/** Each node waits this much longer than the one before: more than a send and a storm's wait. */
const turnMs = 30_000;
/** Outcomes in one call to a queue plug-in. */
const outcomesMax = 200;
/** A node that has just started may not have heard of the nodes that have the channel. */
const unknownMsMin = 60_000;
/** A job's failure or output is news if the channel has heard of none for this long. */
const newsAfterMs = 600_000;
const verdictsAtOnceMax = 16;

export function createChannelQueue(
  deps: ChannelQueueDeps,
  { name, account }: Destination,
  refresh: State["refresh"],
): ChannelQueue {
  const { clock } = deps.ports;
  const state: State = {
    deps,
    name,
    account,
    recipient: account === undefined ? name : ownerRecipient(name),
    refresh,
    entries: new Map(),
    fullAt: 0,
    newsFullAt: 0,
    heard: new Map(),
  };
  const { entries } = state;
  return {
    set(record, all) {
      const before = entries.get(record) ?? [];
      const after = all.map((owed) => {
        const known = before.find((entry) => entry.owed.id === owed.id);
        if (known !== undefined)
          return Object.assign(known, { owed: { ...owed, verdict: known.owed.verdict } });
        return { owed, seenAt: clock.monotonic() };
      });
      if (after.length === 0) entries.delete(record);
      else entries.set(record, after);
    },
    all: () => [...entries.values()].flat().map(({ owed }) => owed),
    isIdle: () => entries.size === 0 && state.fullAt <= clock.monotonic(),
    work: () => work(state),
  };
}

async function work(state: State): Promise<boolean> {
  const { deps, name, entries } = state;
  if (entries.size === 0) return false;
  const nodes = senders(deps, state.recipient);
  if (nodes.length === 0) await giveUpUnknown(state);
  const turn = turnAmong(state, nodes);
  const { due = [], held = [] } = turn < 0 ? {} : sortEntries(state, turn);
  if (held.length > 0) await keepHeld(state, held);
  const unjudged = due.filter(({ owed }) => needsVerdict(deps, owed));
  const chosen = unjudged.length > 0 ? unjudged.slice(0, outcomesMax) : choose(state, due);
  if (chosen.length === 0) return false;
  // This node may have missed a receipt, or a change that voids the message.
  await state.refresh(
    chosen.flatMap(({ owed }) => [owed.record.id, judgedAfter(deps, owed) ?? []].flat()),
  );
  const batch = chosen.filter((entry) => entries.get(entry.owed.record.id)?.includes(entry));
  if (unjudged.length > 0) return judge(state, batch);
  return batch.length === 0 || (isQueueChannel(name) ? publish : deliver)(state, batch);
}

/** Negative if this node is no sender. */
function turnAmong({ deps, name, account }: State, nodes: readonly NodeId[]): number {
  const { nodeId } = deps.options;
  if (!nodes.includes(nodeId)) return -1;
  return (account === undefined ? channelNodes(deps, name) : nodes).indexOf(nodeId);
}

/**
 * The messages that are this node's to send: those that are due, in order, and those that a pause
 * holds. The one that failed longest ago goes first, so that they take turns as the probe.
 */
function sortEntries(state: State, turn: number) {
  const { deps, entries } = state;
  const now = deps.ports.clock.monotonic();
  const all = [...entries.values()].flat();
  const mustWait = hasAskedToWait(state, all);
  const holdsNew = mustWait || deps.channelPauses.holds(state, false);
  const holdsRepeats = mustWait || deps.channelPauses.holds(state, true);
  const isHeld = (entry: Entry): boolean => (hasFailed(entry) ? holdsRepeats : holdsNew);
  const isBehind = (owed: Owed): boolean => {
    const previous = judgedAfter(deps, owed);
    return previous !== undefined && entries.has(previous);
  };
  const own = all.filter(({ seenAt }) => seenAt + turn * turnMs <= now);
  const due = own
    .filter((entry) => !isHeld(entry))
    .filter(({ owed }) => owed.verdict !== undefined || !isBehind(owed))
    .toSorted(
      (a, b) => (a.failedAt ?? 0) - (b.failedAt ?? 0) || a.owed.notice.since - b.owed.notice.since,
    );
  return { due, held: own.filter(isHeld) };
}

function hasFailed({ failedAt }: Entry): boolean {
  return failedAt !== undefined;
}

/** The receiver's own wait binds all nodes, and outlasts a restart. */
function hasAskedToWait({ deps, name }: State, all: readonly Entry[]): boolean {
  const time = deps.members.time();
  const resumedAt = deps.channelPauses.resumedAt(name);
  return all.some(({ owed }) => {
    const { at = 0, retryAt = 0 } = owed.notice.receipt ?? {};
    return at > resumedAt && retryAt > time && retryAt - time <= limits.retryAfterMsMax;
  });
}

/** A held message is not tried, but must neither vanish nor stay for ever. */
async function keepHeld(state: State, held: readonly Entry[]): Promise<void> {
  const owed = held.map((entry) => entry.owed);
  await storeReceipts(state.deps, owed.filter(isFleeting), "pending");
  const expired = Map.groupBy(
    owed.filter(isTooOld(state)),
    ({ notice }) => notice.receipt?.error ?? "the channel was paused until the message expired",
  );
  for (const [error, batch] of expired) await giveUp(state, batch, error);
}

/**
 * Whether only a receipt can keep the message. An open task's record does not show later that it
 * was overdue or on a lost node, and a retried group's failure is owed only while it is recent.
 */
function isFleeting({ record, notice }: Owed): boolean {
  if (notice.receipt || notice.missed) return false;
  return record.decided.value.phase !== "CLOSED" || notice.receiptName === "retry-failure";
}

async function judge({ deps }: State, batch: readonly Entry[]): Promise<boolean> {
  await mapConcurrent(batch, verdictsAtOnceMax, async (entry) => {
    const owed = { ...entry.owed, verdict: await verdictOn(deps, entry.owed) };
    if (owed.verdict.withheld === undefined) entry.owed = owed;
    else await storeReceipts(deps, [owed], "delivered");
  });
  return true;
}

/**
 * One message, or all that are due if the rate limit would not let them through one by one. News
 * passes that limit, so that a job that floods the channel cannot bury another one.
 */
function choose(state: State, due: readonly Entry[]): readonly Entry[] {
  const { deps, name } = state;
  const now = deps.ports.clock.monotonic();
  const spent = (fullAt: number) => Math.ceil(Math.max(0, fullAt - now) / limits.messageIntervalMs);
  const tokens = limits.messageBurstMax - spent(state.fullAt);
  if (isQueueChannel(name)) return due.slice(0, outcomesMax);
  if (due.length <= tokens) return due.slice(0, 1);
  const news = due.filter(({ owed }) => isNews(state, owed));
  const jobs = new Set(news.map(({ owed }) => jobOf(owed))).size;
  // If more jobs fail at once, they have one cause.
  if (jobs > 0 && jobs <= limits.newsBurstMax - spent(state.newsFullAt)) return news.slice(0, 1);
  // A summary would fail again and again if the receiver has refused one message in it.
  const size = deps.channelPauses.isRefusing(state) ? 1 : limits.summaryMessagesMax;
  return tokens > 0 ? due.slice(0, size) : [];
}

/** Undefined for an event that a summary reports well enough. */
function jobOf({ record, notice: { event } }: Owed): string | undefined {
  const { schedule, name, account } = record.decided.spec;
  const type = typeKeyOf(record.decided.spec);
  if (event !== "failure" && event !== "output") return undefined;
  return JSON.stringify([event, account, schedule?.name ?? [type, name]]);
}

function isNews({ deps, heard }: State, owed: Owed): boolean {
  const job = jobOf(owed);
  const heardAt = job === undefined ? Infinity : (heard.get(job) ?? -Infinity);
  return heardAt + newsAfterMs <= deps.ports.clock.monotonic();
}

function noteSent(state: State, batch: readonly Owed[]): void {
  const { deps, heard } = state;
  const { messageBurstMax: burst, messageIntervalMs: intervalMs } = limits;
  const now = deps.ports.clock.monotonic();
  const after = (fullAt: number): number => Math.max(fullAt, now) + intervalMs;
  // A summary empties the bucket, so that the rest of the storm is summarised too.
  if (batch.length > 1) state.fullAt = now + burst * intervalMs;
  else if (after(state.fullAt) <= now + burst * intervalMs) state.fullAt = after(state.fullAt);
  else state.newsFullAt = after(state.newsFullAt);
  for (const job of batch.flatMap((owed) => jobOf(owed) ?? [])) {
    heard.delete(job);
    heard.set(job, now);
  }
  for (const [job, at] of heard) {
    if (at + newsAfterMs > now) break;
    heard.delete(job);
  }
}

async function deliver(state: State, batch: readonly Entry[]): Promise<boolean> {
  const { deps, name } = state;
  const { metrics } = deps.ports;
  const owed = batch.map((entry) => entry.owed);
  await storeReceipts(deps, owed.filter(isFleeting), "pending");
  const message = await compose(deps, owed);
  // Each message of a summary may have reached other recipients before.
  const reached = owed
    .map(({ notice }) => notice.receipt?.reached?.split(" ") ?? [])
    .reduce((all, own) => all.filter((one) => own.includes(one)));
  const result = await deps.channelPauses.attempt(state, batch.every(hasFailed), () =>
    sendMessage(deps, state, message, reached),
  );
  if (result.kind === "paused") return false;
  if (result.kind === "failed") {
    const { isFinal, accepted = [] } = result.terms;
    reached.push(...accepted.map((address) => recipientHash(deps, address)));
    if (!isFinal) {
      await noteFailure(state, batch, result, reached);
      return false;
    }
  }
  const refusal = result.kind === "failed" && { error: result.error };
  noteSent(state, owed);
  if (refusal && reached.length === 0) await giveUp(state, owed, refusal.error);
  else {
    metrics.count("notifications_total", [name, "delivered"], batch.length);
    const summary = batch.length > 1 && { summary: message.id };
    await storeReceipts(deps, owed, "delivered", { ...summary, ...refusal });
  }
  return true;
}

/** A program reads these, so they are neither rate-limited nor summarised. */
async function publish(state: State, batch: readonly Entry[]): Promise<boolean> {
  const { deps, name } = state;
  const owed = batch.map((entry) => entry.owed);
  const result = await deps.channelPauses.attempt(state, batch.every(hasFailed), () =>
    publishOutcomes(deps, name, owed),
  );
  if (result.kind === "failed") await noteFailure(state, batch, result);
  if (result.kind !== "sent") return false;
  deps.ports.metrics.count("notifications_total", [name, "delivered"], batch.length);
  await storeReceipts(deps, owed, "delivered");
  return true;
}

async function noteFailure(
  state: State,
  batch: readonly Entry[],
  { error, terms: { retryAfterMs, isAboutMail }, pauseMs }: FailedTry,
  reached: readonly string[] = [],
): Promise<void> {
  const { deps, name } = state;
  const { clock, log, metrics } = deps.ports;
  if (!batch.some(hasFailed))
    log.warn("failed to send a message; will retry", { channel: name, reason: error });
  // The members of a summary get the same time, so that they are retried together.
  const failedAt = clock.monotonic();
  for (const entry of batch) entry.failedAt = failedAt;
  metrics.count("notifications_total", [name, "error"], batch.length);
  const owed = batch.map((entry) => entry.owed);
  const isExpired = isTooOld(state);
  await giveUp(state, owed.filter(isExpired), error);
  const kept = owed.filter((one) => !isExpired(one));
  const time = deps.members.time();
  const details: ReceiptDetails = {
    error,
    ...(retryAfterMs && { retryAt: Math.round(time + retryAfterMs) }),
    ...(reached.length > 0 && { reached: reached.join(" ") }),
  };
  const isNew = ({ notice }: Owed): boolean =>
    notice.receipt?.error !== error || Object.keys(details).length > 1;
  await storeReceipts(deps, kept.slice(1).filter(isNew), "pending", details);
  // One receipt is enough to tell all nodes of the pause.
  await storeReceipts(deps, kept.slice(0, 1), "pending", {
    ...details,
    pausedUntil: Math.round(time + pauseMs),
    ...(isAboutMail && { pausesOnlyRecipient: true }),
  });
}

function giveUpUnknown(state: State): Promise<void> {
  const { deps, entries, recipient } = state;
  const seenBefore = deps.ports.clock.monotonic() - unknownMsMin;
  const known = [...entries.values()].flat().filter(({ seenAt }) => seenAt < seenBefore);
  return giveUp(
    state,
    known.map(({ owed }) => owed).filter(isTooOld(state)),
    describeNoChannel(recipient),
  );
}

function isTooOld({ deps, name }: State): (owed: Owed) => boolean {
  const ageMsMax = isHeartbeat(deps, name) ? limits.heartbeatAgeMsMax : limits.messageAgeMsMax;
  const oldest = deps.expiryTime() - ageMsMax;
  return ({ notice }) => notice.since < oldest;
}

async function giveUp({ deps, name }: State, batch: readonly Owed[], error: string): Promise<void> {
  if (batch.length === 0) return;
  const { log, metrics } = deps.ports;
  await storeReceipts(deps, batch, "failed", { error });
  metrics.count("notifications_total", [name, "failed"], batch.length);
  log.error("gave up on messages", { channel: name, count: batch.length, reason: error });
}
