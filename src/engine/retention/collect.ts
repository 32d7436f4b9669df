import type { TaskId } from "../../core/ids.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import { epochOf } from "../../core/record/chain.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isNever } from "../../core/task/leaves-at.ts";
import type { StoreOperation } from "../../ports/store.ts";
import { chunksOf } from "../base/chunks.ts";
import { type KeyedQueue, createKeyedQueue } from "../base/keyed-queue.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { Votes } from "../consensus/votes.ts";
import { removeFiles } from "../files/remove-files.ts";
import type { SubmittedFileDeps } from "../files/submitted-files.ts";
import type { Members } from "../membership/members.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import type { Replica } from "../replica/replica.ts";
import { isArchivedHere, archiveTask } from "./archive-task.ts";

interface CollectorDeps extends SubmittedFileDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly cleanupIndex: CleanupIndex;
  readonly noticeIndex: NoticeIndex;
  readonly trie: DigestTrie;
  readonly gone: GoneNumbers;
  readonly members: Members;
  readonly votes: Votes;
  readonly presenter: TaskPresenter;
}

const retryMs = 10 * 60_000;
const batchMembers = 200;

/**
 * Checks that a task should still be deleted. Minutes may have passed since it was chosen, and its
 * key may have created a new task with the same id. `record` is the stored record, or undefined if
 * it cannot be read.
 */
export type IsStillSelected = (id: TaskId, record: TaskRecord | undefined) => boolean;

/** Deletes ended tasks from this node, after archiving those whose type asks for that. */
export interface Collector {
  /**
   * Includes the members of groups. A task that cannot be archived is kept, unless `isBlocking`
   * returns true for it.
   */
  collect(
    ids: readonly TaskId[],
    shouldDelete: IsStillSelected,
    isBlocking?: (record: TaskRecord) => boolean,
  ): Promise<void>;
  /** Whether archiving or a hook failed recently. An immediate retry would fail again. */
  isPostponed(id: TaskId): boolean;
  /** Per-task lock held during deletion, because the same idempotency key can recreate this id. */
  withDeletionLock<T>(id: TaskId, work: () => Promise<T>): Promise<T>;
  isDeleting(id: TaskId): boolean;
  /** Adds work that precedes the deletion of a record. If it throws, that record stays. */
  beforeDeleting(hook: DeletionHook): void;
}

type DeletionHook = (record: TaskRecord) => Promise<void>;

interface State {
  readonly deps: CollectorDeps;
  readonly deletionLocks: KeyedQueue<TaskId>;
  /** When to retry tasks that could not be deleted, in monotonic milliseconds. */
  readonly retryAt: Map<TaskId, number>;
  readonly hooks: DeletionHook[];
}

export function createCollector(deps: CollectorDeps): Collector {
  const state: State = {
    deps,
    deletionLocks: createKeyedQueue(),
    retryAt: new Map(),
    hooks: [],
  };
  return {
    collect: (ids, shouldDelete, isBlocking) => collect(state, ids, shouldDelete, isBlocking),
    isPostponed: (id) => (state.retryAt.get(id) ?? 0) > deps.ports.clock.monotonic(),
    withDeletionLock: state.deletionLocks.run,
    isDeleting: state.deletionLocks.isBusy,
    beforeDeleting: (hook) => void state.hooks.push(hook),
  };
}

async function collect(
  state: State,
  ids: readonly TaskId[],
  shouldDelete: IsStillSelected,
  isBlocking: (record: TaskRecord) => boolean = () => false,
): Promise<void> {
  const { deps, deletionLocks } = state;
  const { ports } = deps;
  const toArchive = new Set<TaskId>();
  for (const record of await ports.store.getMany("task", ids)) {
    if (record?.decided.spec.progress) await collectMembers(state, record, shouldDelete);
    if (record === undefined) continue;
    const cleanups = stayingCleanups(deps, record);
    if (cleanups.length > 0) await collect(state, cleanups, () => shouldDelete(record.id, record));
    if (!isArchivedHere(deps, record)) continue;
    const { id } = record;
    toArchive.add(id);
    // Archive and delete under one lock, so that the next holder does not archive it again.
    await deletionLocks.run(id, async () => {
      const isArchived = await tryArchive(state, id, shouldDelete);
      if (isArchived || isBlocking(record)) await removeAll(state, [id], shouldDelete);
    });
  }
  const others = ids.filter((id) => !toArchive.has(id));
  if (others.length > 0)
    await deletionLocks.runAll(others, () => removeAll(state, others, shouldDelete));
}

/** Members go first, or a group that gets the same id from its key would take them for its own. */
async function collectMembers(
  state: State,
  group: TaskRecord,
  shouldDelete: IsStillSelected,
): Promise<void> {
  const { rows } = state.deps.replica;
  const isSelected = (): boolean => shouldDelete(group.id, group);
  const isUnused = (id: TaskId): boolean =>
    rows.get(id)?.finishedAt !== 0 && rows.dependentsOf(id).length === 0;
  // Later ones belong to the key's next group, whose record has yet to arrive.
  const launchedAt = group.decided.spec.progress?.launchedAt ?? 0;
  // Newest first, because removing from the end of a list moves nothing.
  const ids = Array.from(rows.membersOf(group.id), ({ id, createdAt }) =>
    createdAt <= launchedAt ? id : undefined,
  )
    .filter((id) => id !== undefined)
    .toReversed();
  for (const batch of chunksOf(ids, batchMembers)) {
    if (!isSelected()) return;
    await collect(state, batch, (id) => isSelected() && isUnused(id));
  }
}

/** Without a period of their own, they would outlast the task that they belong to. */
function stayingCleanups({ replica }: CollectorDeps, task: TaskRecord): readonly TaskId[] {
  const { rows } = replica;
  return rows
    .cleanupsOf(task.id)
    .filter(({ details }) => details?.cleanupOf?.createdAt === task.createdAt)
    .filter(({ finishedAt, leavesAt }) => finishedAt > 0 && isNever(leavesAt))
    .map(({ id }) => id);
}

/** Returns false if archiving failed. */
async function tryArchive(
  { deps, retryAt }: State,
  id: TaskId,
  shouldDelete: IsStillSelected,
): Promise<boolean> {
  const { ports } = deps;
  const [record] = await ports.store.getMany("task", [id]);
  try {
    if (record !== undefined && shouldDelete(id, record)) await archiveTask(deps, record);
    return true;
  } catch (error) {
    if (!retryAt.has(id)) {
      ports.log.warn("failed to archive a task", { task: id, reason: errorMessage(error) });
    }
    retryAt.set(id, ports.clock.monotonic() + retryMs);
    return false;
  }
}

/** Returns false if one failed. */
async function runHooks({ deps, retryAt, hooks }: State, record: TaskRecord): Promise<boolean> {
  const { log, clock } = deps.ports;
  try {
    for (const hook of hooks) await hook(record);
    return true;
  } catch (error) {
    log.info("put off the deletion of a task", { task: record.id, reason: errorMessage(error) });
    retryAt.set(record.id, clock.monotonic() + retryMs);
    return false;
  }
}

/**
 * Writes the tombstones in the same batch as the deletions, so that no task can return. Deletes the
 * files first: once the record is gone, its key may create a task that uses the same directory.
 */
async function removeAll(
  state: State,
  chosen: readonly TaskId[],
  shouldDelete: IsStillSelected,
): Promise<void> {
  const { deps, retryAt } = state;
  const { ports, replica, trie, votes } = deps;
  const found = await ports.store.getMany("task", chosen);
  const held = new Set<TaskId>();
  for (const record of found) {
    if (record && shouldDelete(record.id, record) && !(await runHooks(state, record)))
      held.add(record.id);
  }
  const toDelete = chosen
    .map((id, index) => ({ id, record: found[index] }))
    .filter(({ id }) => !held.has(id))
    .filter(({ id, record }) => shouldDelete(id, record) && !deps.cleanupIndex.owed.has(id));
  if (toDelete.length === 0) return;
  const records = toDelete.flatMap(({ record }) => record ?? []);
  for (const { id } of records) await removeFiles(deps, id);
  const tombstones = new Map(records.map(deps.gone.add).map((write) => [write.key, write]));
  // A vote that overtakes the first write of a record stores a draft beside it.
  const drafts = toDelete
    .filter(({ id }) => votes.drafts.has(id))
    .map(({ id }): StoreOperation => ({ kind: "delete", table: "draft", key: id }));
  const deleted = [...records.flatMap(deletions), ...drafts];
  await ports.store.write([...deleted, ...tombstones.values()]);
  for (const { id } of toDelete) {
    replica.forget(id);
    replica.drop(id);
    deps.noticeIndex.forget(id);
    trie.remove(id);
    votes.forget(id);
    retryAt.delete(id);
  }
}

function deletions(record: TaskRecord): readonly StoreOperation[] {
  const { id } = record;
  const registers = Array.from({ length: epochOf(record) + 1 }, (_, epoch): StoreOperation => {
    return { kind: "delete", table: "register", key: `${id}/${epoch}` };
  });
  return [{ kind: "delete", table: "task", key: id }, ...registers];
}
