import { BlanketError } from "../../core/errors.ts";
import { detachedId, type TaskId } from "../../core/ids.ts";
import { hasGone } from "../../core/register/gone.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { isNewer } from "../../core/task/extension-fields.ts";
import { joinRecords } from "../../core/task/join.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { StoreOperation } from "../../ports/store.ts";
import { canSettle, type EngineContext } from "../context.ts";
import type { ChangeSource } from "../replica/replica.ts";
import { dropExpiredKey, hasPlace, isExpiredKey } from "../retention/expired-keys.ts";

/** Which of the records that were told are on disk here now, and which were collected here. */
export interface MergeResult {
  readonly ids: readonly TaskId[];
  readonly gone: readonly TaskId[];
}

/**
 * Joins what another node knows of tasks with what is known here, and resolves once that is on
 * disk. Where this node should vote on one of them and its Create never came, it makes up for it.
 * @throws STORE_UNAVAILABLE
 */
export async function mergeRecords(
  context: EngineContext,
  told: readonly TaskRecord[],
  source: ChangeSource = "peer",
): Promise<MergeResult> {
  const records = told.filter(context.quarantine.admits);
  const newer = records.filter(isNewer).length;
  if (newer > 0) context.ports.metrics.count("records_newer_total", [], newer);
  const expiredKeys = await expiredKeysAmong(context, records);
  const gone = new Set(records.filter((one) => expiredKeys.has(one) || isGone(context, one)));
  const known = records.filter((record) => !gone.has(record));
  for (const record of records) if (isRevived(context, record)) await rescind(context, record);
  await Promise.all(known.map((record) => merge(context, record, source)));
  return { ids: known.map(({ id }) => id), gone: [...gone].map(({ id }) => id) };
}

/** Leaves out those that would have to wait, which are in neither list then. */
export async function mergeWithoutWaiting(
  context: EngineContext,
  records: readonly TaskRecord[],
): Promise<MergeResult> {
  const ready: TaskRecord[] = [];
  for (const record of records) if (await hasPlace(context, record)) ready.push(record);
  return mergeRecords(context, ready);
}

/** Has the task in memory, unless it is damaged on disk or new here: then nothing is read. */
async function reviveIfThere({ replica, trie, session }: EngineContext, id: TaskId): Promise<void> {
  // Before all was read the trie does not know all that is there.
  if (canSettle(session) && trie.digestOf(id) === undefined) return;
  try {
    await replica.revive(id);
  } catch (error) {
    if (error instanceof BlanketError && error.code === "RECORD_DAMAGED") return;
    throw error;
  }
}

async function expiredKeysAmong(
  context: EngineContext,
  records: readonly TaskRecord[],
): Promise<ReadonlySet<TaskRecord>> {
  const expiredKeys = new Set<TaskRecord>();
  for (const record of records) {
    if (record.decided.spec.key === undefined) continue;
    await dropExpiredKey(context, record);
    if (await isExpiredKey(context, record)) expiredKeys.add(record);
  }
  return expiredKeys;
}

/** What was collected here never comes back: it was closed, and older than the retention. */
function isGone({ gone }: EngineContext, { origin, boot, seq }: TaskRecord): boolean {
  return hasGone(gone.get(origin) ?? {}, boot, seq);
}

/**
 * An own task that was abandoned, and whose claim was decided all the same by votes that came too
 * late: its submitter has another one in its place (PROTOCOL F25).
 */
function isRevived(context: EngineContext, record: TaskRecord): boolean {
  const { value } = record.decided;
  const isOwn = isClaimedBy(value, context.options.nodeId);
  return isOwn && record.origin === value.owner && value.n === 1 && isGone(context, record);
}

async function rescind({ replica, decisions }: EngineContext, record: TaskRecord) {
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

async function merge(
  context: EngineContext,
  heard: TaskRecord,
  source: ChangeSource,
): Promise<void> {
  const { replica, pendingSubmissions, votes } = context;
  await replica.hold(heard.id, async () => {
    // A submission that waits for its key is in the lists, and is not the key's task.
    if (!pendingSubmissions.has(heard.id)) await reviveIfThere(context, heard.id);
    if (heard.decided.value.phase === "CLOSED") return join(context, heard, source, []);
    return votes.withOwed(heard, (owed) => join(context, heard, source, owed));
  });
  // It may have been closed while it was held.
  votes.release(heard.id);
}

/** Nothing is awaited before the joined record is what the next change starts from. */
async function join(
  context: EngineContext,
  heard: TaskRecord,
  source: ChangeSource,
  owed: readonly StoreOperation[],
): Promise<void> {
  const { replica, ports, pendingSubmissions } = context;
  replica.damaged.delete(heard.id);
  // What was kept for its key stands back for what the key has made.
  const settled = pendingSubmissions.drop(heard.id);
  const task = replica.live(heard.id) ?? replica.begin({ ...heard, id: detachedId(heard.id) });
  const { record, alarms } = joinRecords(task.working, heard);
  for (const alarm of alarms) {
    ports.log.error("two facts about a task exclude each other", { task: heard.id, alarm });
    ports.metrics.count("records_conflicting_total");
  }
  const more = [...owed, ...draftDeletion(context, heard.id), ...settled];
  const isNew = task.published === undefined && task.pending === 0;
  if (record !== task.working || isNew || more.length > 0) {
    return replica.commit(task, record, { more, source });
  }
  await task.committed;
  replica.rest(task);
}

function draftDeletion({ votes }: EngineContext, id: TaskId): readonly StoreOperation[] {
  return votes.drafts.delete(id) ? [{ kind: "delete", table: "draft", key: id }] : [];
}
