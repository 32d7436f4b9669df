import { BlanketError } from "../../core/errors.ts";
import { detachedId, type TaskId } from "../../core/ids.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import { isNewer } from "../../core/record/extension-fields.ts";
import { joinRecords } from "../../core/record/join.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import type { StoreOperation, WriteOptions } from "../../ports/store.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertLoaded, canSettle, type Session } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Votes } from "../consensus/votes.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Quarantine } from "../replica/quarantine.ts";
import type { ChangeSource, CommitOptions, Replica } from "../replica/replica.ts";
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

/** The received records that are now on disk (`ids`), and those already deleted here (`gone`). */
export interface MergeResult {
  readonly ids: readonly TaskId[];
  readonly gone: readonly TaskId[];
}

export interface Merger {
  /**
   * Merges records into the replica, and resolves once they are on disk. If this node is a voter of
   * one of the tasks and missed its Create, it also initializes the register.
   * @throws STORE_UNAVAILABLE
   */
  merge(records: readonly TaskRecord[], source?: ChangeSource): Promise<MergeResult>;
  /**
   * Like `merge`, but skips records that would have to wait for their key's previous task to be
   * deleted. Skipped records are in neither list of the result.
   */
  mergeWithoutWaiting(records: readonly TaskRecord[], options?: WriteOptions): Promise<MergeResult>;
}

export function createMerger(deps: MergerDeps): Merger {
  return {
    merge: (records, source = "peer") => mergeRecords(deps, records, { source }),
    mergeWithoutWaiting: (records, options) => mergeWithoutWaiting(deps, records, options),
  };
}

async function mergeRecords(
  deps: MergerDeps,
  received: readonly TaskRecord[],
  options: CommitOptions,
): Promise<MergeResult> {
  const records = received.filter(deps.quarantine.admits);
  const newer = records.filter(isNewer).length;
  if (newer > 0) deps.ports.metrics.count("records_newer_total", [], newer);
  const superseded = await supersededAmong(deps, records);
  const gone = new Set(records.filter((record) => superseded.has(record) || deps.gone.has(record)));
  const known = records.filter((record) => !gone.has(record));
  for (const record of records)
    if (isAbandonedButClaimed(deps, record)) await closeAbandoned(deps, record);
  const merges = known.map((record) => merge(deps, record, options));
  // If the store fails, the caller acts on what is in memory. That must include every record.
  await Promise.allSettled(merges);
  await Promise.all(merges);
  return { ids: known.map(({ id }) => id), gone: [...gone].map(({ id }) => id) };
}

async function mergeWithoutWaiting(
  deps: MergerDeps,
  records: readonly TaskRecord[],
  options?: WriteOptions,
): Promise<MergeResult> {
  const ready: TaskRecord[] = [];
  for (const record of records) if (await deps.expiredKeys.canMergeNow(record)) ready.push(record);
  return mergeRecords(deps, ready, { ...options, source: "peer" });
}

/** Makes the task live, unless it is new to this node or its stored record is damaged. */
async function reviveIfStored({ replica, trie, session }: MergerDeps, id: TaskId): Promise<void> {
  // The trie is incomplete until the store has been loaded.
  if (canSettle(session) && trie.digestOf(id) === undefined) return;
  try {
    await replica.load(id);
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
    await deps.expiredKeys.dropReplaced(record);
    if (await deps.expiredKeys.isSuperseded(record)) superseded.add(record);
  }
  return superseded;
}

/**
 * Whether this node abandoned the task, but late votes decided its claim anyway. The submitter
 * already has a replacement, so this task must be closed without starting.
 * @see docs/protocol.md, "Creating a task"
 */
function isAbandonedButClaimed(deps: MergerDeps, record: TaskRecord): boolean {
  const { value } = record.decided;
  const isOwn = isClaimedBy(value, deps.options.nodeId);
  return isOwn && record.origin === value.owner && value.n === 1 && deps.gone.has(record);
}

async function closeAbandoned({ replica, decisions }: MergerDeps, record: TaskRecord) {
  if (replica.live(record.id) !== undefined) return;
  const outcome = {
    kind: "stopped",
    // Keep the time and the reason fixed: outcomes are compared to recognize an earlier proposal
    // that was decided although its response was lost.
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

async function merge(
  deps: MergerDeps,
  received: TaskRecord,
  options: CommitOptions,
): Promise<void> {
  const { replica, pendingSubmissions, votes } = deps;
  await replica.hold(received.id, async () => {
    // A pending submission is indexed under this id, but is not the key's task.
    if (!pendingSubmissions.has(received.id)) await reviveIfStored(deps, received.id);
    if (received.decided.value.phase === "CLOSED") return join(deps, received, options, []);
    return votes.withMissingVote(received, (registerWrites) =>
      join(deps, received, options, registerWrites),
    );
  });
  // The task may have closed while it was held.
  votes.release(received.id);
}

/** Must not await before it sets `working`, or a concurrent change could be lost. */
async function join(
  deps: MergerDeps,
  received: TaskRecord,
  options: CommitOptions,
  registerWrites: readonly StoreOperation[],
): Promise<void> {
  const { replica, ports, pendingSubmissions } = deps;
  // The write would be refused, and no later reload would discard the unwritten change.
  assertLoaded(deps);
  replica.damaged.delete(received.id);
  // Drop any pending submission, because its idempotency key now has a task.
  const pendingDeletion = pendingSubmissions.drop(received.id);
  const task =
    replica.live(received.id) ?? replica.begin({ ...received, id: detachedId(received.id) });
  const { record, alarms } = joinRecords(task.working, received);
  for (const alarm of alarms) {
    ports.log.error("task records contain conflicting facts", { task: received.id, alarm });
    ports.metrics.count("records_conflicting_total");
  }
  const more = [...registerWrites, ...draftDeletion(deps, received.id), ...pendingDeletion];
  const isNew = task.published === undefined && task.pending === 0;
  if (record !== task.working || isNew || more.length > 0) {
    return replica.commit(task, record, { ...options, more });
  }
  await task.committed;
  replica.release(task);
}

function draftDeletion({ votes }: MergerDeps, id: TaskId): readonly StoreOperation[] {
  return votes.drafts.delete(id) ? [{ kind: "delete", table: "draft", key: id }] : [];
}
