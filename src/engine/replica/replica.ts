import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { newestAttempts } from "../../core/task/attempts.ts";
import { traitsOf } from "../../core/task/kind.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { Store, StoreOperation } from "../../ports/store.ts";
import { resolveId } from "./resolve-id.ts";
import { createTaskIndex, type Row, type TaskIndex } from "./task-index.ts";
import { createWatchers, type Watchers } from "./watchers.ts";

/** A task that is changing or may change: what the next change starts from, and what is on disk. */
export interface LiveTask {
  readonly id: TaskId;
  /** As it will stand once everything that was asked of the store is on disk. */
  working: TaskRecord;
  /** As it is on disk, which is all that anybody is told; undefined before its first write. */
  published: TaskRecord | undefined;
  /** Resolves when the last write asked for is on disk. */
  committed: Promise<void>;
  /** Writes on their way: until they are there it stays in memory, closed or not. */
  pending: number;
}

/** A record that is on disk now. */
export interface RecordChange {
  readonly record: TaskRecord;
  /** What was there before; undefined where the task is new here. */
  readonly before: TaskRecord | undefined;
  readonly source: ChangeSource;
}

/**
 * Where a change comes from: `local` is what this node had decided, `quorum-read` what it learnt from the
 * voters, and `peer` what another node told, which is no news to the others.
 */
export type ChangeSource = "local" | "quorum-read" | "peer";

/** How a record is written. */
export interface CommitOptions {
  /** Go to disk in the same batch. */
  readonly more?: readonly StoreOperation[];
  /** `local` unless it is named. */
  readonly source?: ChangeSource;
}

/** The tasks that this node knows: live ones whole, closed ones as rows, the rest on disk. */
export interface Replica {
  readonly rows: TaskIndex;
  /** Removed tasks that wait for their retention, with when they ended (unix milliseconds). */
  readonly removed: Map<TaskId, number>;
  /** Tasks of which the disk holds what can't be believed. */
  readonly damaged: Set<TaskId>;
  live(id: TaskId): LiveTask | undefined;
  liveTasks(): Iterable<LiveTask>;
  liveCount(): number;
  /** Takes in a task that is about to be written, or one that was read at start. */
  begin(record: TaskRecord): LiveTask;
  /**
   * The task for a change, also a closed one, read from disk; `rest` lets go of it where no change
   * came of it. @throws RECORD_DAMAGED
   */
  revive(id: TaskId): Promise<LiveTask | undefined>;
  rest(task: LiveTask): void;
  /** Whatever becomes of the task, once in memory it stays there until `work` is over. */
  hold<T>(id: TaskId, work: () => Promise<T>): Promise<T>;
  /** A task whose first write failed never happened. */
  forget(id: TaskId): void;
  /**
   * Makes `record` what the next change starts from, writes it, and shows it once it is on disk.
   * @throws STORE_UNAVAILABLE
   */
  commit(task: LiveTask, record: TaskRecord, options?: CommitOptions): Promise<void>;
  /** Shows `record` once it is written; what the next change starts from stays as it is. */
  settle(
    task: LiveTask,
    record: TaskRecord,
    written: Promise<unknown>,
    source?: ChangeSource,
  ): Promise<void>;
  /** Shows facts that came without a write: they are repeated by whoever told them. */
  publish(task: LiveTask, record: TaskRecord): void;
  /** The record as it is on disk, also of closed and removed tasks. @throws RECORD_DAMAGED */
  fetch(id: TaskId): Promise<TaskRecord | undefined>;
  /**
   * The one task whose id begins so; one whose record is damaged where there is no other, which
   * whoever fetches it is told. @throws TASK_UNKNOWN, ID_AMBIGUOUS
   */
  resolve(idOrPrefix: string): TaskId;
  /** Whether a closed or removed task is past its retention. */
  isOver(id: TaskId, now: number): boolean;
  /** A removed task is shown no longer. */
  hide(record: TaskRecord): void;
  /** Drops a collected task from memory. */
  drop(id: TaskId): void;
  /** Tells of each new record of the task that is shown. */
  readonly watch: Watchers["watch"];
  /** Tells of each record that has come to disk, of whatever task. */
  onPublished(listener: (change: RecordChange) => void): void;
  /** Tells what is known now of each task that is watched: what it became may have been missed. */
  renotify(): Promise<void>;
  reset(): void;
}

interface State {
  readonly store: Store;
  readonly rows: TaskIndex;
  readonly removed: Map<TaskId, number>;
  readonly damaged: Set<TaskId>;
  readonly tasks: Map<TaskId, LiveTask>;
  /** Closed tasks whose records are still in memory, the oldest first. */
  readonly recent: TaskId[];
  /** How many works need the task in memory. */
  readonly holds: Map<TaskId, number>;
  readonly watchers: Watchers;
  readonly listeners: ((change: RecordChange) => void)[];
}

export function createReplica(store: Store): Replica {
  const state: State = {
    store,
    rows: createTaskIndex(),
    removed: new Map(),
    damaged: new Set(),
    tasks: new Map(),
    recent: [],
    holds: new Map(),
    watchers: createWatchers(),
    listeners: [],
  };
  const { rows, removed, damaged, tasks, watchers } = state;
  return {
    rows,
    removed,
    damaged,
    live: (id) => tasks.get(id),
    liveTasks: () => tasks.values(),
    liveCount: () => tasks.size,
    begin: (record) => begin(state, record),
    revive: (id) => revive(state, id),
    rest: (task) => rest(state, task),
    hold: (id, work) => hold(state, id, work),
    forget: (id) => tasks.delete(id),
    commit(task, record, { more = [], source = "local" } = {}) {
      const put: StoreOperation = { kind: "put", table: "task", key: record.id, value: record };
      task.working = record;
      return settle(state, task, record, store.write([put, ...more]), source);
    },
    settle: (task, record, written, source = "local") =>
      settle(state, task, record, written, source),
    publish: (task, record) => publish(state, task, record),
    fetch: (id) => fetch(state, id),
    resolve: (idOrPrefix) => resolveId(rows, damaged, idOrPrefix),
    isOver(id, now) {
      const row = rows.get(id);
      const removedAt = removed.get(id) ?? Infinity;
      if (row === undefined) return removedAt + limits.retentionMs < now;
      return row.finishedAt > 0 && row.leavesAt < now;
    },
    hide: (record) => hide(state, record),
    drop(id) {
      rows.remove(id);
      removed.delete(id);
    },
    watch: watchers.watch,
    onPublished: (listener) => void state.listeners.push(listener),
    // What can't be believed is told to nobody; those who wait for it wait on.
    renotify: () =>
      watchers.renotify(async (id) => (damaged.has(id) ? undefined : fetch(state, id))),
    reset() {
      for (const each of [rows, removed, damaged, tasks]) each.clear();
      state.recent.length = 0;
    },
  };
}

function begin({ tasks }: State, record: TaskRecord): LiveTask {
  const { id } = record;
  const committed = Promise.resolve();
  const task = { id, working: record, published: undefined, committed, pending: 0 };
  tasks.set(id, task);
  return task;
}

async function revive(state: State, id: TaskId): Promise<LiveTask | undefined> {
  const { tasks } = state;
  const record = tasks.has(id) ? undefined : await fetch(state, id);
  const there = tasks.get(id);
  if (there !== undefined || record === undefined) return there;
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
  return work().finally(() => letGo(state, id));
}

function letGo(state: State, id: TaskId): void {
  const { holds, tasks } = state;
  const left = (holds.get(id) ?? 1) - 1;
  if (left > 0) return void holds.set(id, left);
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
  if (recent.length > limits.recentRecordsMax) release(rows.get(recent.shift() ?? id));
}

function release(row: Row | undefined): void {
  if (row !== undefined && row.finishedAt > 0) row.record = undefined;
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
      const whole = withStarts(record, before);
      if (whole.removed) hide(state, whole);
      else publish(state, task, whole);
      for (const listener of state.listeners) listener({ record: whole, before, source });
    },
    (error: unknown) => {
      task.pending -= 1;
      throw error;
    },
  );
  return task.committed;
}

/** Starts are shown before they are stored: a version that was on its way may not know of one. */
function withStarts(record: TaskRecord, published: TaskRecord | undefined): TaskRecord {
  if (published === undefined || published.started === record.started) return record;
  return { ...record, started: newestAttempts({ ...published.started, ...record.started }) };
}

function publish(state: State, task: LiveTask, record: TaskRecord): void {
  const { rows, watchers } = state;
  task.published = record;
  if (!traitsOf(record).isListed) return watchers.notify(record);
  rows.put(record);
  if (record.decided.value.phase === "CLOSED") rest(state, task);
  watchers.notify(record);
}

function hide({ tasks, holds, rows, removed, watchers }: State, record: TaskRecord): void {
  if (!holds.has(record.id)) tasks.delete(record.id);
  rows.remove(record.id);
  removed.set(record.id, endOf(record));
  watchers.notify(record);
}

function endOf({ decided: { value }, createdAt }: TaskRecord): number {
  return value.phase === "CLOSED" ? (value.outcome?.at ?? createdAt) : createdAt;
}
