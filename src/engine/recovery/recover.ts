import type { TaskId } from "../../core/ids.ts";
import { recordDigest } from "../../core/reconcile/digest.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import { epochOf } from "../../core/record/chain.ts";
import { traitsOf } from "../../core/record/kind.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { attemptKey, type JournalEntry } from "../../core/store/journal.ts";
import { comparePositions } from "../../core/task/filter.ts";
import type { Secrets } from "../access/secrets.ts";
import type { Tokens } from "../access/tokens.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Leases } from "../consensus/leases.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Completer } from "../dispatch/complete.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Drivers } from "../drivers/drivers.ts";
import type { Feed } from "../events/feed.ts";
import type { Runs } from "../execution/runs.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Workers } from "../execution/workers.ts";
import type { HoursMeter } from "../hours/meter.ts";
import { parseSavedSpans, spansKey } from "../hours/saved-spans.ts";
import type { Sheets } from "../hours/sheets.ts";
import type { Members } from "../membership/members.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { LargeRecords } from "../replica/large-records.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Replica } from "../replica/replica.ts";
import type { Summaries } from "../replica/summaries/summaries.ts";
import type { StatsHistory } from "../stats/history.ts";
import { assumedEntry, recoverAttempt, recoverStray } from "./recover-attempt.ts";
import { noteUnrecorded, recoverUnrecorded, reserveForUnrecorded } from "./recover-unrecorded.ts";

interface RecoverDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly secrets: Secrets;
  readonly members: Members;
  readonly replica: Replica;
  readonly summaries: Summaries;
  readonly cleanupIndex: CleanupIndex;
  readonly dataIndex: DataIndex;
  readonly largeRecords: LargeRecords;
  readonly named: NamedIndex;
  readonly noticeIndex: NoticeIndex;
  readonly statsHistory: StatsHistory;
  readonly trie: DigestTrie;
  readonly gone: GoneNumbers;
  readonly pendingSubmissions: PendingSubmissions;
  readonly votes: Votes;
  readonly decisions: Decisions;
  readonly leases: Leases;
  readonly feed: Feed;
  readonly tokens: Tokens;
  readonly sheets: Sheets;
  readonly hoursMeter: HoursMeter;
  readonly workers: Workers;
  readonly drivers: Drivers;
  readonly unrecorded: UnrecordedAttempts;
  readonly runs: Runs;
  readonly picker: Picker;
  readonly completer: Completer;
}

/** Task counts for the startup message and the log. */
export interface Recovered {
  readonly running: number;
  readonly waiting: number;
}

/** Registers read per batch. */
const batchSize = 1_000;

/**
 * Loads the store into an empty engine and recovers every attempt that may have been running. Runs
 * at startup, and again after a store failure.
 */
export async function recover(deps: RecoverDeps): Promise<Recovered> {
  const { ports, workers, gone, tokens, session, replica, feed, unrecorded } = deps;
  const { store } = ports;
  for await (const { value } of store.scan("worker")) {
    if (value !== undefined) workers.restore(value);
  }
  for await (const { key, value } of store.scan("gone")) {
    if (value !== undefined) gone.load(key, value);
  }
  for await (const { value } of store.scan("token")) {
    if (value !== undefined) tokens.load(value);
  }
  await readTasks(deps);
  const starts = await readJournal(deps);
  await readOwnState(deps, starts);
  const journal = new Map(starts.map(([id, attempt, entry]) => [attemptKey(id, attempt), entry]));
  noteUnrecorded(deps, starts);
  // Accept outcomes from here on, because the keeper may report one as soon as it is queried.
  if (session.phase === "loading") session.phase = "ready";
  const tasks = [...replica.liveTasks()].filter(({ id }) => !unrecorded.has(id));
  const strays = starts.filter((start) => isStray(deps, start));
  await Promise.all(tasks.map((task) => recoverAttempt(deps, task, journal)));
  await Promise.all(strays.map(([id, attempt, entry]) => recoverStray(deps, id, attempt, entry)));
  await reserveForUnrecorded(deps);
  // Queue all tasks before starting any. Oldest first, so that each joins its queue at the end.
  const oldestFirst = tasks.toSorted((a, b) => comparePositions(a.working, b.working));
  for (const task of oldestFirst) deps.picker.reconsider(task.id);
  for (const id of unrecorded.ids())
    if (replica.live(id) !== undefined) void recoverUnrecorded(deps, id);
  // A change stored just before the store failed may never have emitted its event.
  feed.interrupt();
  session.isRecovered = session.phase === "ready";
  // If records are missing or damaged, the keeper must keep the outcomes that were not requested,
  // because they may still belong to a task.
  const isIntact =
    replica.damaged.size + unrecorded.ids().length === 0 && !store.status().corrupted;
  if (session.isRecovered && isIntact) deps.drivers.recovered();
  deps.picker.pick();
  await replica.renotify();
  return { running: deps.runs.count(), waiting: deps.picker.waiting() };
}

type Started = readonly [id: TaskId, attempt: number, entry: JournalEntry];

async function readJournal(deps: RecoverDeps): Promise<readonly Started[]> {
  const starts: Started[] = [];
  for await (const { key, value } of deps.ports.store.scan("journal")) {
    const [id, attempt] = key.split("/") as [TaskId, string];
    starts.push([id, Number(attempt), value ?? assumedEntry(deps, id)]);
  }
  return starts;
}

/** The hours and the paused slots, which only this node has. */
async function readOwnState(
  { ports, sheets, hoursMeter, workers }: RecoverDeps,
  starts: readonly Started[],
): Promise<void> {
  await sheets.load(ports.store);
  const [spans, pausedSlots = ""] = await ports.store.getMany("meta", [spansKey, "pausedSlots"]);
  workers.pauses.restoreSlots(String(pausedSlots).split("\n").filter(Boolean));
  const saved = parseSavedSpans(spans);
  for (const [id, attempt, entry] of starts)
    if (entry.kind === "starting") await hoursMeter.load(id, attempt, entry, saved);
}

/** Whether the task's record no longer assigns the attempt to this node. */
function isStray({ replica, options, unrecorded }: RecoverDeps, [id, attempt]: Started): boolean {
  const value = replica.live(id)?.working.decided.value;
  const isClaimed = isClaimedBy(value, options.nodeId) && value.n === attempt;
  return !isClaimed && !unrecorded.has(id);
}

async function readTasks(deps: RecoverDeps): Promise<void> {
  const { ports, replica, trie, statsHistory } = deps;
  const live: TaskRecord[] = [];
  const now = ports.clock.now();
  await deps.summaries.load({
    summary({ id, type, digest, row, times }) {
      trie.putNew(id, digest);
      replica.rows.loadEnded(id, row);
      statsHistory.putEnded(type, times, now);
    },
    discardSummaries() {
      trie.clear();
      replica.rows.clear();
      statsHistory.reset();
    },
    record(id, record) {
      if (record === undefined) return void replica.damaged.add(id);
      trie.put(id, recordDigest(record));
      deps.noticeIndex.put(record);
      deps.cleanupIndex.put(record);
      statsHistory.put(record);
      if (record.removed) return replica.hide(record);
      // A decoded id would keep the record's other strings in memory.
      const own = { ...record, id };
      if (traitsOf(record).isListed) replica.rows.load(id, own);
      if (record.decided.value.phase === "CLOSED") return;
      replica.begin(own).published = own;
      deps.largeRecords.put(own);
      live.push(own);
    },
  });
  replica.rows.loaded();
  for (const record of live) {
    deps.named.put(record);
    deps.dataIndex.putTask(record);
  }
  await readVotes(deps, live);
}

/** Damaged or missing votes are skipped here, and read again when a request needs them. */
async function readVotes(
  { ports, votes, pendingSubmissions }: RecoverDeps,
  live: readonly TaskRecord[],
): Promise<void> {
  for (let start = 0; start < live.length; start += batchSize) {
    const records = live.slice(start, start + batchSize);
    const keys = records.map((record) => `${record.id}/${epochOf(record)}`);
    for (const [index, vote] of (await ports.store.getMany("register", keys)).entries()) {
      if (vote !== undefined) votes.load({ ...vote, id: records[index]?.id ?? vote.id });
    }
  }
  for await (const { value } of ports.store.scan("pending")) {
    if (value !== undefined) pendingSubmissions.load(value);
  }
  for await (const { key, value } of ports.store.scan("draft")) {
    if (value !== undefined) votes.drafts.set(key as TaskId, value);
  }
  const drafted = [...votes.drafts.keys()].map((id) => `${id}/0`);
  for (const vote of await ports.store.getMany("register", drafted)) {
    if (vote !== undefined) votes.load(vote);
  }
}
