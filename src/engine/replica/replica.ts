import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { type FormerWriter, formerWriter } from "../../core/output/creates.ts";
import { newestAttempts } from "../../core/record/attempts.ts";
import { traitsOf } from "../../core/record/kind.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Store, StoreOperation, WriteOptions } from "../../ports/store.ts";
import { keptWith } from "./continued-by.ts";
import { resolveId, type TaskReference } from "./resolve-id.ts";
import { createShareParts, type ShareParts } from "./share-parts.ts";
import { createTaskIndex, type TaskIndex } from "./task-index.ts";
import { createWatchers, type Watchers, type OnWatch } from "./watchers.ts";

/** A task that is held in memory because it is changing or may change. */
export interface LiveTask {
  readonly id: TaskId;
  /** The record including unfinished writes. The next change builds on it. */
  working: TaskRecord;
  /** The record on disk, and the only one reported to others. Undefined until the first write. */
  published: TaskRecord | undefined;
  /** The newest record on disk once the task is removed. `published` no longer changes then. */
  hidden?: TaskRecord;
  /** Resolves when the most recent write is on disk. */
  committed: Promise<void>;
  /** Number of unfinished writes. They keep the task in memory even if it is closed. */
  pending: number;
  /**
   * The origin of a task is one of its first voters, so a node that leaves or sleeps moves that
   * vote before it acknowledges the task. Meanwhile the picker and the group driver skip the task.
   */
  isHandingOver?: boolean;
}

/** A record that has just been written to disk. */
export interface RecordChange {
  readonly record: TaskRecord;
  /** Undefined if the task is new to this node. */
  readonly before: TaskRecord | undefined;
  readonly source: ChangeSource;
}

/**
 * - `local`: this node proposed the change
 * - `quorum-read`: this node learned it by reading the register
 * - `peer`: another node sent it, so it is not broadcast again
 */
export type ChangeSource = "local" | "quorum-read" | "peer";

type ReplaceListener = (record: TaskRecord, before: TaskRecord | undefined) => void;

export interface CommitOptions extends WriteOptions {
  /** Further operations to write in the same batch. */
  readonly more?: readonly StoreOperation[];
  /** Defaults to `local`. */
  readonly source?: ChangeSource;
}

/**
 * This node's copy of all tasks. Live tasks are held in memory in full. Closed tasks have an index
 * row, and their records are read from disk on demand.
 */
export interface Replica {
  readonly rows: TaskIndex;
  /** Removed tasks awaiting deletion, with the time that each ended (Unix milliseconds). */
  readonly removed: Map<TaskId, number>;
  /** Those of `removed` that may have written to the path of their `creates`. */
  readonly removedWriters: ReadonlyMap<TaskId, FormerWriter>;
  /** Tasks whose stored record is damaged. */
  readonly damaged: Set<TaskId>;
  live(id: TaskId): LiveTask | undefined;
  liveTasks(): Iterable<LiveTask>;
  liveCount(): number;
  /** Makes a task live: either a new one that is about to be written, or one read at startup. */
  begin(record: TaskRecord): LiveTask;
  /**
   * Makes a task live so that it can be changed, reading it from disk if it is closed. Call `rest`
   * if no change follows.
   * @throws RECORD_DAMAGED
   */
  load(id: TaskId): Promise<LiveTask | undefined>;
  /** Evicts a closed or removed task from the live set, unless a write or a hold needs it. */
  release(task: LiveTask): void;
  /** Prevents the task's eviction until `work` settles, even if it closes. Does not load it. */
  hold<T>(id: TaskId, work: () => Promise<T>): Promise<T>;
  /** Discards a live task, for example because its first write failed. */
  forget(id: TaskId): void;
  /**
   * Sets `working` to `record`, writes it, and publishes it once it is on disk.
   * @throws STORE_UNAVAILABLE
   */
  commit(task: LiveTask, record: TaskRecord, options?: CommitOptions): Promise<void>;
  /** Publishes `record` once `written` resolves. Does not change `working`. */
  settle(
    task: LiveTask,
    record: TaskRecord,
    written: Promise<unknown>,
    source?: ChangeSource,
  ): Promise<void>;
  /** Publishes without a write. Only for facts that their source repeats after a restart. */
  publish(task: LiveTask, record: TaskRecord): void;
  /** The stored record, even if the task is closed or removed. @throws RECORD_DAMAGED */
  fetch(id: TaskId): Promise<TaskRecord | undefined>;
  /**
   * Resolves an id, or a unique prefix, name or key. Matches a damaged task only if no other
   * matches, so that fetching it reports the damage.
   * @throws TASK_UNKNOWN, ID_AMBIGUOUS
   */
  resolve(reference: TaskReference): TaskId;
  /**
   * Whether a closed or removed task is past its retention, and no other task needs it. Once its
   * key has created another task (`isReplaced`), the dependents of its id wait for that one.
   */
  isOver(id: TaskId, now: number, isReplaced?: boolean): boolean;
  /** Takes a removed task out of the index and adds it to `removed`. */
  hide(record: TaskRecord): void;
  /** Drops a deleted task from the index and from `removed`. */
  drop(id: TaskId): void;
  /** Subscribes to the published records of one task. */
  readonly watch: Watchers["watch"];
  /** Subscribes to completed writes of all tasks. */
  onPublished(listener: (change: RecordChange) => void): void;
  /**
   * Subscribes to every new version of a record, written or not. `before` is exactly the version
   * that it replaces, so a listener can keep sums.
   */
  onReplaced(listener: ReplaceListener): void;
  /** Sends every watcher its task's current record, in case it missed a change. */
  renotify(): Promise<void>;
  reset(): void;
}

interface State {
  readonly store: Store;
  readonly rows: TaskIndex;
  readonly removed: Map<TaskId, number>;
  readonly removedWriters: Map<TaskId, FormerWriter>;
  readonly damaged: Set<TaskId>;
  readonly tasks: Map<TaskId, LiveTask>;
  /** Closed tasks whose records are still cached, oldest first. */
  readonly recent: TaskId[];
  /** Number of active `hold` calls for each task. */
  readonly holds: Map<TaskId, number>;
  readonly watchers: Watchers;
  readonly shareParts: ShareParts;
  readonly listeners: ((change: RecordChange) => void)[];
  readonly replaceListeners: ReplaceListener[];
}

export function createReplica(store: Store, onWatch?: OnWatch): Replica {
  const state: State = {
    store,
    rows: createTaskIndex(),
    removed: new Map(),
    removedWriters: new Map(),
    damaged: new Set(),
    tasks: new Map(),
    recent: [],
    holds: new Map(),
    watchers: createWatchers(onWatch),
    shareParts: createShareParts(),
    listeners: [],
    replaceListeners: [],
  };
  const { rows, removed, removedWriters, damaged, tasks, watchers } = state;
  return {
    rows,
    removed,
    removedWriters,
    damaged,
    live: (id) => tasks.get(id),
    liveTasks: () => tasks.values(),
    liveCount: () => tasks.size,
    begin: (record) => begin(state, record),
    load: (id) => revive(state, id),
    release: (task) => rest(state, task),
    hold: (id, work) => hold(state, id, work),
    forget: (id) => tasks.delete(id),
    commit(task, record, { more = [], source = "local", canWait = false } = {}) {
      const put: StoreOperation = { kind: "put", table: "task", key: record.id, value: record };
      task.working = record;
      return settle(state, task, record, store.write([put, ...more], { canWait }), source);
    },
    settle: (task, record, written, source = "local") =>
      settle(state, task, record, written, source),
    publish: (task, record) => publish(state, task, record),
    fetch: (id) => fetch(state, id),
    resolve: (reference) => resolveId(rows, damaged, reference),
    isOver: (id, now, isReplaced) => isOver(state, id, now, isReplaced),
    hide: (record) => hide(state, record),
    drop(id) {
      rows.remove(id);
      removed.delete(id);
      removedWriters.delete(id);
    },
    watch: watchers.watch,
    onPublished: (listener) => void state.listeners.push(listener),
    onReplaced: (listener) => void state.replaceListeners.push(listener),
    // Skip damaged records. Their watchers keep waiting.
    renotify: () =>
      watchers.renotify(async (id) => (damaged.has(id) ? undefined : fetch(state, id))),
    reset() {
      for (const each of [rows, removed, removedWriters, damaged, tasks]) each.clear();
      state.recent.length = 0;
    },
  };
}

function isOver(state: State, id: TaskId, now: number, isReplaced = false): boolean {
  const { rows, removed } = state;
  const row = rows.get(id);
  if (!isReplaced && rows.dependentsOf(id).length > 0) return false;
  if (row === undefined) return (removed.get(id) ?? Infinity) + limits.retentionMs < now;
  if (row.finishedAt === 0 || row.leavesAt >= now) return false;
  const parent = keptWith(rows, row);
  if (parent === undefined) return true;
  return rows.get(parent) === undefined ? !state.damaged.has(parent) : isOver(state, parent, now);
}

const nothingPending = Promise.resolve();

function begin({ tasks, shareParts }: State, record: TaskRecord): LiveTask {
  const { id, decided } = record;
  if (decided.value.phase === "OPEN") shareParts(decided.value.specHash, record);
  const committed = nothingPending;
  const task = { id, working: record, published: undefined, committed, pending: 0 };
  tasks.set(id, task);
  return task;
}

async function revive(state: State, id: TaskId): Promise<LiveTask | undefined> {
  const { tasks } = state;
  const record = tasks.has(id) ? undefined : await fetch(state, id);
  const existing = tasks.get(id);
  if (existing !== undefined || record === undefined) return existing;
  const task = begin(state, record);
  task.published = record;
  return task;
}

async function fetch({ store, rows, tasks }: State, id: TaskId): Promise<TaskRecord | undefined> {
  const row = rows.get(id);
  return row?.record ?? tasks.get(id)?.published ?? (await store.get("task", id));
}

function hold<T>(state: State, id: TaskId, work: () => Promise<T>): Promise<T> {
  state.holds.set(id, (state.holds.get(id) ?? 0) + 1);
  return work().finally(() => releaseHold(state, id));
}

function releaseHold(state: State, id: TaskId): void {
  const { holds, tasks } = state;
  const remaining = (holds.get(id) ?? 1) - 1;
  if (remaining > 0) return void holds.set(id, remaining);
  holds.delete(id);
  const task = tasks.get(id);
  if (task !== undefined) rest(state, task);
}

function rest({ tasks, holds, recent, rows }: State, task: LiveTask): void {
  const { id, working, pending } = task;
  const isClosed = working.decided.value.phase === "CLOSED" || working.removed;
  if (!isClosed || pending > 0 || holds.has(id) || tasks.get(id) !== task) return;
  tasks.delete(id);
  recent.push(id);
  if (recent.length > limits.recentRecordsMax) rows.evict(recent.shift() ?? id);
}

function settle(
  state: State,
  task: LiveTask,
  record: TaskRecord,
  written: Promise<unknown>,
  source: ChangeSource,
): Promise<void> {
  task.pending += 1;
  task.committed = written.then(
    () => {
      task.pending -= 1;
      const before = task.published;
      const complete = withStarts(record, before);
      if (complete.removed) {
        for (const listener of state.replaceListeners) listener(complete, task.hidden ?? before);
        task.hidden = complete;
        hide(state, complete);
      } else publish(state, task, complete);
      for (const listener of state.listeners) listener({ record: complete, before, source });
    },
    (error: unknown) => {
      task.pending -= 1;
      throw error;
    },
  );
  return task.committed;
}

/** Starts can be published before they are stored, so an earlier write may lack one. */
function withStarts(record: TaskRecord, published: TaskRecord | undefined): TaskRecord {
  if (published === undefined || published.started === record.started) return record;
  return { ...record, started: newestAttempts({ ...published.started, ...record.started }) };
}

function publish(state: State, task: LiveTask, record: TaskRecord): void {
  const { rows, watchers } = state;
  for (const listener of state.replaceListeners) listener(record, task.hidden ?? task.published);
  if (task.hidden !== undefined) task.hidden = record;
  task.published = record;
  if (!traitsOf(record).isListed) return watchers.notify(record);
  rows.put(record);
  if (record.decided.value.phase === "CLOSED") rest(state, task);
  watchers.notify(record);
}

function hide(state: State, record: TaskRecord): void {
  const { tasks, holds, rows, removed, removedWriters, watchers } = state;
  if (!holds.has(record.id)) tasks.delete(record.id);
  rows.remove(record.id);
  removed.set(record.id, endOf(record));
  const writer = formerWriter(record);
  if (writer !== undefined) removedWriters.set(record.id, writer);
  watchers.notify(record);
}

function endOf({ decided: { value }, createdAt }: TaskRecord): number {
  return value.phase === "CLOSED" ? (value.outcome?.at ?? createdAt) : createdAt;
}
