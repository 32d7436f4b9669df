import { BlanketError } from "../../core/errors.ts";
import { detachedId, type TaskId } from "../../core/ids.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { isNewer } from "../../core/task/extension-fields.ts";
import { joinRecords } from "../../core/task/join.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { StoreOperation } from "../../ports/store.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { canSettle, type Session } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Votes } from "../consensus/votes.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Quarantine } from "../replica/quarantine.ts";
import type { ChangeSource, Replica } from "../replica/replica.ts";
import type { ExpiredKeys } from "../retention/expired-keys.ts";

interface MergerDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly trie: DigestTrie;
  readonly gone: GoneNumbers;
  readonly quarantine: Quarantine;
  readonly pendingSubmissions: PendingSubmissions;
  readonly votes: Votes;
  readonly decisions: Decisions;
  readonly expiredKeys: ExpiredKeys;
}

/** Which of the records that were told are on disk here now, and which were collected here. */
export interface MergeResult {
  readonly ids: readonly TaskId[];
  readonly gone: readonly TaskId[];
}

export interface Merger {
  merge(records: readonly TaskRecord[], source?: ChangeSource): Promise<MergeResult>;
  mergeWithoutWaiting(records: readonly TaskRecord[]): Promise<MergeResult>;
}

export function createMerger(deps: MergerDeps): Merger {
  return {
    merge: (records, source) => mergeRecords(deps, records, source),
    mergeWithoutWaiting: (records) => mergeWithoutWaiting(deps, records),
  };
}

/**
 * Joins what another node knows of tasks with what is known here, and resolves once that is on
 * disk. Where this node should vote on one of them and its Create never came, it makes up for it.
 * @throws STORE_UNAVAILABLE
 */
async function mergeRecords(
  deps: MergerDeps,
  told: readonly TaskRecord[],
  source: ChangeSource = "peer",
): Promise<MergeResult> {
  const records = told.filter(deps.quarantine.admits);
  const newer = records.filter(isNewer).length;
  if (newer > 0) deps.ports.metrics.count("records_newer_total", [], newer);
  const superseded = await supersededAmong(deps, records);
  const gone = new Set(records.filter((one) => superseded.has(one) || deps.gone.has(one)));
  const known = records.filter((record) => !gone.has(record));
  for (const record of records) if (isRevived(deps, record)) await rescind(deps, record);
  await Promise.all(known.map((record) => merge(deps, record, source)));
  return { ids: known.map(({ id }) => id), gone: [...gone].map(({ id }) => id) };
}

/** Leaves out those that would have to wait, which are in neither list then. */
async function mergeWithoutWaiting(
  deps: MergerDeps,
  records: readonly TaskRecord[],
): Promise<MergeResult> {
  const ready: TaskRecord[] = [];
  for (const record of records) if (await deps.expiredKeys.hasPlace(record)) ready.push(record);
  return mergeRecords(deps, ready);
}

/** Has the task in memory, unless it is damaged on disk or new here: then nothing is read. */
async function reviveIfThere({ replica, trie, session }: MergerDeps, id: TaskId): Promise<void> {
  // Before all was read the trie does not know all that is there.
  if (canSettle(session) && trie.digestOf(id) === undefined) return;
  try {
    await replica.revive(id);
  } catch (error) {
    if (error instanceof BlanketError && error.code === "RECORD_DAMAGED") return;
    throw error;
  }
}

async function supersededAmong(
  deps: MergerDeps,
  records: readonly TaskRecord[],
): Promise<ReadonlySet<TaskRecord>> {
  const superseded = new Set<TaskRecord>();
  for (const record of records) {
    if (record.decided.spec.key === undefined) continue;
    await deps.expiredKeys.dropPredecessor(record);
    if (await deps.expiredKeys.isSuperseded(record)) superseded.add(record);
  }
  return superseded;
}

/**
 * An own task that was abandoned, and whose claim was decided all the same by votes that came too
 * late: its submitter has another one in its place (PROTOCOL F25).
 */
function isRevived(deps: MergerDeps, record: TaskRecord): boolean {
  const { value } = record.decided;
  const isOwn = isClaimedBy(value, deps.options.nodeId);
  return isOwn && record.origin === value.owner && value.n === 1 && deps.gone.has(record);
}

async function rescind({ replica, decisions }: MergerDeps, record: TaskRecord) {
  if (replica.live(record.id) !== undefined) return;
  const outcome = {
    kind: "stopped",
    // The same each time: one that was decided unheard is then known again.
    at: record.createdAt,
    reason: "its voters answered too late, and another task was made in its place",
  } as const;
  const task = replica.begin(record);
  const result = await decisions.decide(task, {
    command: { kind: "finish", n: 1, outcome },
    amend: (decided) => ({ ...decided, removed: true }),
  });
  if (result.kind !== "decided") replica.forget(record.id);
}

async function merge(deps: MergerDeps, heard: TaskRecord, source: ChangeSource): Promise<void> {
  const { replica, pendingSubmissions, votes } = deps;
  await replica.hold(heard.id, async () => {
    // A submission that waits for its key is in the lists, and is not the key's task.
    if (!pendingSubmissions.has(heard.id)) await reviveIfThere(deps, heard.id);
    if (heard.decided.value.phase === "CLOSED") return join(deps, heard, source, []);
    return votes.withOwed(heard, (owed) => join(deps, heard, source, owed));
  });
  // It may have been closed while it was held.
  votes.release(heard.id);
}

/** Nothing is awaited before the joined record is what the next change starts from. */
async function join(
  deps: MergerDeps,
  heard: TaskRecord,
  source: ChangeSource,
  owed: readonly StoreOperation[],
): Promise<void> {
  const { replica, ports, pendingSubmissions } = deps;
  replica.damaged.delete(heard.id);
  // What was kept for its key stands back for what the key has made.
  const settled = pendingSubmissions.drop(heard.id);
  const task = replica.live(heard.id) ?? replica.begin({ ...heard, id: detachedId(heard.id) });
  const { record, alarms } = joinRecords(task.working, heard);
  for (const alarm of alarms) {
    ports.log.error("two facts about a task exclude each other", { task: heard.id, alarm });
    ports.metrics.count("records_conflicting_total");
  }
  const more = [...owed, ...draftDeletion(deps, heard.id), ...settled];
  const isNew = task.published === undefined && task.pending === 0;
  if (record !== task.working || isNew || more.length > 0) {
    return replica.commit(task, record, { more, source });
  }
  await task.committed;
  replica.rest(task);
}

function draftDeletion({ votes }: MergerDeps, id: TaskId): readonly StoreOperation[] {
  return votes.drafts.delete(id) ? [{ kind: "delete", table: "draft", key: id }] : [];
}
