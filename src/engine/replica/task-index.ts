import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { addCount } from "../../core/stats/histogram.ts";
import { comparePositions } from "../../core/task/filter.ts";
import { hasStayedLong, isNever } from "../../core/task/leaves-at.ts";
import { createIdGroups, type IdGroups } from "./id-groups.ts";
import { Columns } from "./rows/columns.ts";
import { type RowList, SlotList } from "./rows/row-list.ts";
import { type Bucket, type Row, type RowFacts, rowFactsOf, type Shape } from "./rows/row.ts";

/** Indexes the replica's tasks by id, id prefix, name and bucket. Buckets list oldest first. */
export interface TaskIndex {
  get(id: TaskId): Row | undefined;
  put(record: TaskRecord): void;
  /** Adds a task at startup, without caching a closed record. Call `loaded` after the last. */
  load(id: TaskId, record: TaskRecord): void;
  /** Like `load`, for an ended task that is not indexed, and whose record has not been read. */
  loadEnded(id: TaskId, facts: RowFacts): void;
  /** Sorts all loaded rows into their buckets in one pass. */
  loaded(): void;
  remove(id: TaskId): void;
  /** Drops the cached record of a closed task. */
  evict(id: TaskId): void;
  /** Up to `limit` ids that start with `prefix`. */
  byPrefix(prefix: string, limit: number): readonly TaskId[];
  /** The tasks with exactly this name, in no particular order. */
  byName(name: string): readonly TaskId[];
  /** The runs of a schedule, in no particular order. */
  bySchedule(name: string): readonly Row[];
  /** The steps that have started with this path in `creates`, in no particular order. */
  writersOf(path: string): readonly Row[];
  /** The cleanups of the attempts of a task, in no particular order. */
  cleanupsOf(id: TaskId): readonly Row[];
  /** The newest task that is a manual retry of this one. */
  retriedBy(id: TaskId): TaskId | undefined;
  /** A member belongs to the owner of its group, and a cleanup to that of its task. */
  ownerOf(task: Row | TaskRecord): string;
  bucket(bucket: Bucket): RowList;
  /** Like `bucket`, without the members of groups. */
  topLevel(bucket: Bucket): RowList;
  /** The members of a group in the order of their launch, including those of earlier rounds. */
  membersOf(group: TaskId): RowList;
  /** Whether a member of the group has not ended. */
  hasUnendedMember(group: TaskId): boolean;
  /** The groups that have members here. */
  groups(): readonly TaskId[];
  /** The unfinished tasks that wait for this one. */
  dependentsOf(id: TaskId): readonly TaskId[];
  /** The unfinished tasks that this one submitted. */
  submittedFrom(id: TaskId): readonly TaskId[];
  buckets(): readonly Bucket[];
  /** Hashes of all uploads that indexed tasks refer to. */
  blobs(): ReadonlySet<string>;
  /** How often indexed tasks refer to the blob. */
  referencesTo(sha256: string): number;
  /** Those of `blobs` that are file lists. */
  fileLists(): ReadonlySet<string>;
  /**
   * The tasks that refer to the blob, in no particular order. If none does, those with a file list,
   * which may name it. It looks at every task.
   */
  referringTo(sha256: string): readonly Row[];
  /** The number of ended tasks that have no date of deletion. */
  stayingCount(): number;
  /**
   * The tasks outside groups that `hasStayedLong` and wrote no files themselves, oldest first. Do
   * not change the index meanwhile.
   */
  emptyAndOld(bucket: Bucket, now: number): Iterable<Row>;
  /** The closed tasks whose retention ended before `now`. Do not change the index meanwhile. */
  leaving(now: number): Iterable<TaskId>;
  size(): number;
  clear(): void;
}

interface State {
  readonly columns: Columns;
  /** Each task is in one of `buckets`, and in one of either `topLevel` or `members`. */
  readonly buckets: Map<Bucket, SlotList>;
  readonly topLevel: Map<Bucket, SlotList>;
  readonly members: Map<TaskId, SlotList>;
  readonly dependents: IdGroups;
  readonly submitted: IdGroups;
  readonly cleanups: IdGroups;
  readonly names: IdGroups;
  readonly schedules: IdGroups;
  readonly writers: IdGroups;
  /** Manual retries, by the id of the original task. */
  readonly retries: IdGroups;
  /** The number of references to each blob. */
  readonly blobs: Map<string, number>;
  readonly fileLists: Map<string, number>;
}

const noRows: RowList = [];

export function createTaskIndex(): TaskIndex {
  let state = emptyState();
  const rowsOf = (ids: readonly TaskId[]) => ids.flatMap((id) => get(state, id) ?? []);
  return {
    get: (id) => get(state, id),
    put: (record) => put(state, record),
    load(id, record) {
      const facts = rowFactsOf(record);
      const slot = setRow(state, id, facts);
      if (facts.finishedAt === 0) state.columns.records.set(slot, record);
    },
    loadEnded: (id, facts) => fillRow(state, state.columns.ids.add(id), id, facts),
    loaded() {
      for (const lists of [state.buckets, state.topLevel, state.members]) lists.clear();
      for (const slot of state.columns.sortedSlots()) relist(state, "append", slot);
    },
    remove(id) {
      const slot = state.columns.ids.find(id);
      if (slot < 0) return;
      relist(state, "remove", slot);
      regroup(state, "remove", id, state.columns.shapeAt(slot));
      state.columns.remove(slot);
    },
    evict(id) {
      const slot = state.columns.ids.find(id);
      if (state.columns.finishedAt(slot) > 0) state.columns.records.delete(slot);
    },
    byPrefix: (prefix, limit) => byPrefix(state, prefix, limit),
    byName: (name) => state.names.get(name),
    bySchedule: (name) => rowsOf(state.schedules.get(name)),
    writersOf: (path) => rowsOf(state.writers.get(path)),
    cleanupsOf: (id) => rowsOf(state.cleanups.get(id)),
    retriedBy: (id) => retriedBy(state, id),
    ownerOf: (task) => ownerOf(state, task),
    bucket: (bucket) => state.buckets.get(bucket) ?? noRows,
    topLevel: (bucket) => state.topLevel.get(bucket) ?? noRows,
    membersOf: (group) => state.members.get(group) ?? noRows,
    hasUnendedMember(group) {
      const slots = state.members.get(group)?.slots();
      return slots?.some((slot) => state.columns.finishedAt(slot) === 0) ?? false;
    },
    groups: () => [...state.members.keys()],
    dependentsOf: (id) => state.dependents.get(id),
    submittedFrom: (id) => state.submitted.get(id),
    buckets: () => [...state.buckets.keys()],
    blobs: () => new Set(state.blobs.keys()),
    referencesTo: (sha256) => state.blobs.get(sha256) ?? 0,
    fileLists: () => new Set(state.fileLists.keys()),
    referringTo: (sha256) => referringTo(state, sha256),
    stayingCount: () => stayingCount(state),
    emptyAndOld: (bucket, now) => emptyAndOld(state, bucket, now),
    leaving: (now) => leaving(state, now),
    size: () => state.columns.ids.size(),
    clear() {
      state = emptyState();
    },
  };
}

function emptyState(): State {
  return {
    columns: new Columns(),
    buckets: new Map(),
    topLevel: new Map(),
    members: new Map(),
    dependents: createIdGroups(),
    submitted: createIdGroups(),
    cleanups: createIdGroups(),
    names: createIdGroups(),
    schedules: createIdGroups(),
    writers: createIdGroups(),
    retries: createIdGroups(),
    blobs: new Map(),
    fileLists: new Map(),
  };
}

function get({ columns }: State, id: TaskId): Row | undefined {
  const slot = columns.ids.find(id);
  return slot < 0 ? undefined : columns.rowAt(slot);
}

function ownerOf(state: State, task: Row | TaskRecord): string {
  const links = "decided" in task ? task.decided.spec : task.details;
  const id = links?.member?.group ?? links?.cleanupOf?.id;
  const parent = id && get(state, id);
  if (parent) return ownerOf(state, parent);
  if (!("decided" in task)) return task.specOwner;
  return task.decided.spec.owner ?? task.decided.spec.submittedBy;
}

function put(state: State, record: TaskRecord): void {
  const slot = setRow(state, record.id, rowFactsOf(record));
  state.columns.records.set(slot, record);
  relist(state, "insert", slot);
}

/** Adds or replaces a row, and leaves it out of the sorted lists. */
function setRow(state: State, id: TaskId, facts: RowFacts): number {
  const { columns } = state;
  let slot = columns.ids.find(id);
  if (slot < 0) slot = columns.ids.add(id);
  else {
    relist(state, "remove", slot);
    regroup(state, "remove", id, columns.shapeAt(slot));
  }
  fillRow(state, slot, id, facts);
  return slot;
}

function fillRow(state: State, slot: number, id: TaskId, facts: RowFacts): void {
  state.columns.set(slot, facts);
  regroup(state, "add", id, state.columns.shapeAt(slot));
}

function relist(state: State, change: "append" | "insert" | "remove", slot: number): void {
  const { columns, buckets, topLevel, members } = state;
  const { bucket, details } = columns.shapeAt(slot);
  const group = details?.member?.group;
  listOf(state, buckets, bucket)[change](slot);
  if (group === undefined) return listOf(state, topLevel, bucket)[change](slot);
  const list = listOf(state, members, group);
  list[change](slot);
  if (list.length === 0) members.delete(group);
}

function listOf<Key>({ columns }: State, lists: Map<Key, SlotList>, key: Key): SlotList {
  let list = lists.get(key);
  if (list === undefined) lists.set(key, (list = new SlotList(columns)));
  return list;
}

function regroup(state: State, change: "add" | "remove", id: TaskId, shape: Shape): void {
  const { details, blobs, lists } = shape;
  for (const blob of blobs) addCount(state.blobs, blob, change === "add" ? 1 : -1);
  for (const list of lists) addCount(state.fileLists, list, change === "add" ? 1 : -1);
  if (details !== undefined) relink(state, change, id, details);
}

function relink(
  state: State,
  change: "add" | "remove",
  id: TaskId,
  details: NonNullable<Shape["details"]>,
): void {
  if (details.name !== undefined) state.names[change](details.name, id);
  if (details.schedule !== undefined) state.schedules[change](details.schedule.name, id);
  if (details.wrote !== undefined) state.writers[change](details.wrote, id);
  if (details.retryOf !== undefined) state.retries[change](details.retryOf, id);
  if (details.cleanupOf !== undefined) state.cleanups[change](details.cleanupOf.id, id);
  if (details.submittedFrom !== undefined) state.submitted[change](details.submittedFrom, id);
  for (const dependency of details.awaits ?? []) state.dependents[change](dependency, id);
}

function byPrefix({ columns: { ids } }: State, prefix: string, limit: number): readonly TaskId[] {
  const found: TaskId[] = [];
  for (const slot of ids.withPrefix(prefix)) {
    if (found.push(ids.idAt(slot)) >= limit) break;
  }
  return found.toSorted();
}

function referringTo({ columns, buckets, blobs }: State, sha256: string): readonly Row[] {
  const isDirect = blobs.has(sha256);
  function refers(slot: number): boolean {
    const shape = columns.shapeAt(slot);
    return isDirect ? shape.blobs.includes(sha256) : shape.lists.length > 0;
  }
  return [...buckets.values()].flatMap((list) =>
    Array.from(list.slots().filter(refers), (slot) => columns.rowAt(slot)),
  );
}

function* leaving({ columns, buckets }: State, now: number): Generator<TaskId> {
  const isLeaving = (slot: number) => columns.leavesAt(slot) < now && columns.finishedAt(slot) > 0;
  for (const list of buckets.values()) {
    for (let rest = list.slots(), at; (at = rest.findIndex(isLeaving)) >= 0;) {
      yield columns.ids.idAt(rest[at] ?? 0);
      rest = rest.subarray(at + 1);
    }
  }
}

function stayingCount({ columns, buckets }: State): number {
  let count = 0;
  for (const list of buckets.values()) {
    for (const slot of list.slots())
      if (columns.finishedAt(slot) > 0 && isNever(columns.leavesAt(slot))) count += 1;
  }
  return count;
}

function* emptyAndOld({ columns, topLevel }: State, bucket: Bucket, now: number): Generator<Row> {
  for (const slot of topLevel.get(bucket)?.slots() ?? []) {
    const isEmpty = columns.shapeAt(slot).emptyWith !== undefined;
    if (isEmpty && hasStayedLong(columns.leavesAt(slot), now)) yield columns.rowAt(slot);
  }
}

function retriedBy(state: State, id: TaskId): TaskId | undefined {
  const found = state.retries.get(id).flatMap((retry) => get(state, retry) ?? []);
  const newest = found.toSorted(comparePositions).at(-1);
  if (newest === undefined) return undefined;
  // A key can recreate its id, and a retry of the earlier task is not a retry of the new one.
  const original = get(state, id);
  const isStale = original?.details?.hasKey === true && newest.createdAt < original.createdAt;
  return isStale ? undefined : newest.id;
}
