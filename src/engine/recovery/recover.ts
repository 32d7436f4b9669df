import type { NodeId, TaskId } from "../../core/ids.ts";
import type { JournalEntry } from "../../core/journal.ts";
import { recordDigest } from "../../core/reconcile/digest.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { isTask, type TaskRecord } from "../../core/task/record.ts";
import type { EngineContext } from "../context.ts";
import {
  recoverAttempt,
  recoverStray,
  unreadableEntry,
  type RecoverDeps,
} from "./recover-attempt.ts";
import { noteUnrecorded, recoverUnrecorded } from "./recover-unrecorded.ts";

/** What was found on disk, for the greeting and the log. */
export interface Recovered {
  readonly running: number;
  readonly waiting: number;
}

/** Registers read at once. */
const chunk = 1_000;

/**
 * Reads everything from disk into an empty engine and finds out what became of each attempt that
 * may have been running: at start, and again after the store was away.
 */
export async function recover(deps: RecoverDeps): Promise<Recovered> {
  const { ports, workers, gone, tokens, session, replica, feed, unrecorded } = deps.context;
  const { store } = ports;
  for await (const { value } of store.scan("worker")) {
    if (value !== undefined) workers.restore(value);
  }
  for await (const { key, value } of store.scan("gone")) {
    if (value !== undefined) gone.set(key as NodeId, value);
  }
  for await (const { value } of store.scan("token")) {
    if (value !== undefined) tokens.load(value);
  }
  const journal = await readJournal(deps.context);
  const starts = startsIn(journal);
  await readTasks(deps.context);
  noteUnrecorded(deps.context, starts);
  // Ends are settled from here on: those of runs that were just asked after come at once.
  if (session.phase === "loading") session.phase = "ready";
  const tasks = [...replica.liveTasks()].filter(({ id }) => !unrecorded.has(id));
  const strays = starts.filter((start) => isStray(deps.context, start));
  await Promise.all(tasks.map((task) => recoverAttempt(deps, task, journal)));
  await Promise.all(strays.map(([id, attempt, entry]) => recoverStray(deps, id, attempt, entry)));
  // Nothing starts before all of them stand in line: they come in the order of their ids.
  for (const task of tasks) deps.picker.reconsider(task.id);
  for (const id of unrecorded.keys())
    if (replica.live(id) !== undefined) void recoverUnrecorded(deps, id);
  // What came to disk just before the store was lost may never have been shown.
  feed.interrupt();
  session.isRecovered = session.phase === "ready";
  // Where records are missing or damaged, an end that nobody asks for may still be a task's.
  const isWhole = replica.damaged.size + unrecorded.size === 0 && !store.status().corrupted;
  if (session.isRecovered && isWhole) ports.runner.recovered();
  deps.picker.pick();
  await replica.renotify();
  return { running: deps.runs.count(), waiting: deps.picker.waiting() };
}

type Started = readonly [id: TaskId, attempt: number, entry: JournalEntry];

async function readJournal({ ports }: EngineContext): Promise<ReadonlyMap<string, JournalEntry>> {
  const journal = new Map<string, JournalEntry>();
  for await (const { key, value } of ports.store.scan("journal")) {
    journal.set(key, value ?? unreadableEntry);
  }
  return journal;
}

function startsIn(journal: ReadonlyMap<string, JournalEntry>): readonly Started[] {
  return [...journal].map(([key, entry]) => {
    const [id, attempt] = key.split("/");
    return [id as TaskId, Number(attempt), entry];
  });
}

/** Whether no task claims the attempt any more. */
function isStray({ replica, options, unrecorded }: EngineContext, [id, attempt]: Started): boolean {
  const value = replica.live(id)?.working.decided.value;
  const isClaimed = isClaimedBy(value, options.nodeId) && value.n === attempt;
  return !isClaimed && !unrecorded.has(id);
}

async function readTasks(context: EngineContext): Promise<void> {
  const { ports, replica, trie } = context;
  const live: TaskRecord[] = [];
  for await (const { key, value } of ports.store.scan("task")) {
    if (value === undefined) {
      replica.damaged.add(key as TaskId);
      continue;
    }
    trie.put(key as TaskId, recordDigest(value));
    if (value.removed) {
      replica.hide(value);
      continue;
    }
    if (isTask(value)) replica.rows.load(key as TaskId, value);
    if (value.decided.value.phase !== "CLOSED") live.push(value);
  }
  replica.rows.loaded();
  for (const record of live) replica.begin(record).published = record;
  await readVotes(context, live);
}

/** Votes that are damaged or missing are looked up again when they are asked for. */
async function readVotes(
  { ports, votes, pendingSubmissions }: EngineContext,
  live: readonly TaskRecord[],
): Promise<void> {
  for (let start = 0; start < live.length; start += chunk) {
    const records = live.slice(start, start + chunk);
    const keys = records.map((record) => `${record.id}/${record.chain.length - 1}`);
    for (const vote of await ports.store.getMany("register", keys)) {
      if (vote !== undefined) votes.load(vote);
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
