import type { NodeId, TaskId } from "../../core/ids.ts";
import { isOwed, lostInMs, noticeId, overdueAt } from "../../core/notify/notices.ts";
import { addressee, channelOf } from "../../core/notify/recipients.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { chunksOf } from "../base/chunks.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import { errorMessage, startsFrom } from "../base/session.ts";
import { createTimerQueue, type TimerQueue } from "../base/timer-queue.ts";
import { type AgainInMs, createWorkQueue, type WorkQueue } from "../base/work-queue.ts";
import { channelsOn } from "../membership/channel-nodes.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import { currentNotices } from "../query/notifications.ts";
import { claimedMembers } from "../replica/claimed-members.ts";
import { readRecords } from "../replica/read-records.ts";
import type { Merger } from "../replication/merge-records.ts";
import { type ChannelQueue, type ChannelQueueDeps, createChannelQueue } from "./channel-queue.ts";
import type { Owed } from "./compose.ts";
import { type Destination, destinationKey } from "./pauses.ts";
import { subscribeOwner } from "./subscribe.ts";

type NotifierDeps = ChannelQueueDeps & { readonly merger: Merger };

/** Finds the messages that records owe, and has each destination's queue send them. */
export interface Notifier extends Loop, Resettable {
  /** The undelivered messages, by channel. */
  pending(): ReadonlyMap<string, readonly Owed[]>;
}

interface State {
  readonly deps: NotifierDeps;
  /** The records to check in the next round. */
  readonly changed: Set<TaskId>;
  /** By `destinationKey`. */
  readonly queues: Map<string, ChannelQueue>;
  /** Each queue sends on its own, so that a slow one does not delay the others. */
  readonly sends: WorkQueue<string>;
  readonly deadlines: TimerQueue;
  /** Monotonic. Undefined while stopped. */
  startedAt: number | undefined;
  /** The `members.version()` of the last round. */
  membersVersion: number;
}

/** Lets a burst of changes arrive, so that it can be summarised. */
const soonMs = 100;
const pollMs = 1_000;
/** A node that has just started has old records, and may think that the other nodes are lost. */
const catchUpMs = 5_000;
/** Records per store read. */
const chunkRecords = 200;
/** Nodes asked for their records before each try. */
const askedNodesMax = 3;

export function createNotifier(deps: NotifierDeps): Notifier {
  const { ports, noticeIndex, members } = deps;
  const rounds = createWorkQueue<"round">(deps, {
    name: "notifications",
    concurrency: 1,
    depth: () => state.changed.size,
    work: () => runRound(state).then(() => nextRoundInMs(state)),
    onError(error) {
      ports.log.warn("failed to look for messages to send", { reason: errorMessage(error) });
      return nextRoundInMs(state);
    },
  });
  const sends = createWorkQueue<string>(deps, {
    name: "channels",
    concurrency: Infinity,
    work: (name) => drain(state, name),
    onError(error, channel) {
      const fields = { channel, reason: errorMessage(error) };
      if (isReady(state)) ports.log.warn("failed to record a message's delivery", fields);
      return undefined;
    },
  });
  const state: State = {
    deps,
    changed: new Set(),
    queues: new Map(),
    sends,
    deadlines: createTimerQueue(ports.clock, recheck),
    startedAt: undefined,
    membersVersion: 0,
  };

  function recheck(id: TaskId): void {
    state.changed.add(id);
    rounds.addIn("round", soonMs);
  }

  noticeIndex.onChange(recheck);
  members.onChange(() => noticeIndex.unsettled().size > 0 && rounds.addIn("round", soonMs));
  return {
    start() {
      state.startedAt = ports.clock.monotonic();
      for (const queue of [rounds, sends]) queue.start();
      if (state.changed.size > 0) rounds.addIn("round", soonMs);
    },
    stop() {
      state.startedAt = undefined;
      for (const queue of [rounds, sends]) queue.stop();
      state.deadlines.clear();
    },
    reset() {
      for (const each of [state.changed, state.queues, state.deadlines]) each.clear();
    },
    pending: () =>
      Map.groupBy(
        [...state.queues.values()].flatMap((queue) => queue.all()),
        ({ notice }) => channelOf(notice.recipient),
      ),
  };
}

/** No timer runs while nothing is owed. */
function nextRoundInMs(state: State): AgainInMs {
  if (state.changed.size > 0 || hasMissedMembers(state)) return isReady(state) ? soonMs : pollMs;
  return state.queues.size > 0 ? pollMs : undefined;
}

function hasMissedMembers({ deps, membersVersion }: State): boolean {
  return membersVersion !== deps.members.version() && deps.noticeIndex.unsettled().size > 0;
}

function isReady({ deps: { session, members, ports }, startedAt }: State): boolean {
  if (startedAt === undefined || startsFrom(session) === undefined) return false;
  return (
    !session.isSyncing && (members.isAlone() || ports.clock.monotonic() > startedAt + catchUpMs)
  );
}

async function runRound(state: State): Promise<void> {
  const { deps, changed, queues, sends } = state;
  if (!isReady(state)) return;
  if (hasMissedMembers(state)) {
    // A task can be lost, and found again, without a change to its record.
    for (const id of deps.noticeIndex.unsettled()) {
      if (deps.replica.rows.get(id)?.bucket === "claimed") changed.add(id);
    }
  }
  state.membersVersion = deps.members.version();
  await check(state, [...changed]);
  for (const [name, queue] of queues) {
    if (sends.isRunning(name)) continue;
    if (queue.isIdle()) queues.delete(name);
    else sends.add(name);
  }
}

async function drain(state: State, name: string): Promise<undefined> {
  const queue = state.queues.get(name);
  // The check takes the messages that were just delivered out of the queue.
  while (isReady(state) && (await queue?.work())) await check(state, [...state.changed]);
}

async function check(state: State, ids: readonly TaskId[]): Promise<void> {
  const { changed } = state;
  for (const chunk of chunksOf(ids, chunkRecords)) {
    for (const id of chunk) changed.delete(id);
    const records = await readSubscribed(state, chunk).catch((error: unknown) => {
      for (const id of chunk) changed.add(id);
      throw error;
    });
    const byId = new Map(records.map((record) => [record.id, record]));
    for (const id of chunk) checkRecord(state, id, byId.get(id));
  }
}

/** The subscription is stored before anything is sent, so that a restart cannot lose it. */
async function readSubscribed({ deps, startedAt = 0 }: State, ids: readonly TaskId[]) {
  const records = await readRecords(deps, ids);
  const configuredAt = deps.members.time() - (deps.ports.clock.monotonic() - startedAt);
  const writes = records.flatMap((record) => subscribeOwner(deps, record, configuredAt) ?? []);
  if (writes.length === 0) return records;
  await Promise.all(writes);
  return readRecords(deps, ids);
}

function destinationOf({ record, notice: { recipient } }: Owed): Destination {
  return { name: channelOf(recipient), account: addressee(record, recipient) };
}

function checkRecord(state: State, id: TaskId, record: TaskRecord | undefined): void {
  const { deps, queues, changed, deadlines } = state;
  const owed = record === undefined ? [] : owedBy(deps, record);
  for (const destination of owed.map(destinationOf)) {
    if (queues.has(destinationKey(destination))) continue;
    queues.set(
      destinationKey(destination),
      createChannelQueue(deps, destination, (ids) => refresh(state, destination.name, ids)),
    );
  }
  const byQueue = Map.groupBy(owed, (one) => destinationKey(destinationOf(one)));
  for (const [key, queue] of queues) queue.set(id, byQueue.get(key) ?? []);
  deadlines.forget(id);
  if (record !== undefined && isWatched(record)) watch(state, record);
  // It may have changed again while it was being read.
  else if (owed.length === 0 && !changed.has(id)) deps.noticeIndex.settle(id);
}

function owedBy(deps: NotifierDeps, record: TaskRecord): readonly Owed[] {
  const notices = currentNotices(deps, record).filter(isOwed);
  // The messages about missed ticks share one receipt, so only the oldest may be sent.
  return notices
    .filter(
      (one) => !one.missed || notices.find(({ recipient }) => recipient === one.recipient) === one,
    )
    .map((notice) => ({ id: noticeId(deps.ports.hash, record, notice), record, notice }));
}

function isWatched({ decided: { spec, value }, removed }: TaskRecord): boolean {
  return spec.notify !== undefined && value.phase !== "CLOSED" && !removed;
}

/** Checks the task again when time alone would make it overdue or lost. */
function watch({ deps, deadlines }: State, record: TaskRecord): void {
  const { members, ports, replica } = deps;
  const facts = { awayMs: members.awayMs, claimedMembers: claimedMembers(replica.rows, record) };
  const overdueInMs = (overdueAt(record) ?? -Infinity) - members.time();
  for (const inMs of [overdueInMs, lostInMs(record, facts) ?? -Infinity]) {
    // A time that has only just passed may have been ahead when the notices were computed.
    if (inMs > -soonMs) deadlines.at(ports.clock.now() + Math.max(inMs, soonMs), record.id);
  }
}

async function refresh(state: State, channel: string, ids: readonly TaskId[]): Promise<void> {
  const { deps } = state;
  const { members, merger, noticeIndex } = deps;
  const lacks = (node: NodeId) => Number(!Object.hasOwn(channelsOn(deps, node), channel));
  const nodes = members.others().toSorted((a, b) => lacks(a) - lacks(b));
  const wanted = [...new Set(ids.flatMap((id) => [id, noticeIndex.failureBefore(id) ?? id]))];
  const fetches = nodes
    .slice(0, askedNodesMax)
    .map((node) => fetchRecords(members.rpc, node, wanted));
  for (const { records } of await Promise.all(fetches)) await merger.merge(records);
  await check(state, [...new Set(ids)]);
}
