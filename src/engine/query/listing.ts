import type { NodeId, TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import {
  comparePositions,
  containsText,
  summaryMatches,
  type TaskFilter,
  type TaskPage,
} from "../../core/task/filter.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { Store } from "../../ports/store.ts";
import type { Replica } from "../replica/replica.ts";
import { firstSince, type RowList } from "../replica/rows/row-list.ts";
import { type Bucket, type Row } from "../replica/rows/row.ts";
import { type TaskIndex } from "../replica/task-index.ts";
import { mergeRows, type MergedRows } from "./merged-rows.ts";

/** Lists and counts tasks, reading no more index rows than the query needs. */
export interface Listing {
  /** Returns the records in page order. */
  page(filter: TaskFilter, page: TaskPage): Promise<readonly TaskRecord[]>;
  count(filter: TaskFilter): Promise<number>;
  /** Newest first. */
  ids(filter: TaskFilter): Promise<readonly TaskId[]>;
  /** The successful runs of a schedule that match, newest first. It ignores `search`. */
  successes(schedule: string, filter: TaskFilter): readonly TaskId[];
}

export interface ListingDeps {
  readonly replica: Replica;
  readonly store: Store;
  stateOf(record: TaskRecord): TaskState;
  nameOf(node: NodeId): string;
}

/** Records per store read during a search. */
const chunkRows = 500;

export function createListing(deps: ListingDeps): Listing {
  return {
    page: (filter, page) => pageOf(deps, filter, page),
    async count(filter) {
      if (filter.search === undefined) return countRows(deps, filter);
      let count = 0;
      for await (const { length } of searchChunks(deps, filter, { newestFirst: true }))
        count += length;
      return count;
    },
    ids: (filter) => idsOf(deps, filter),
    successes: (schedule, filter) =>
      deps.replica.rows
        .bySchedule(schedule)
        .filter(
          (row) =>
            row.bucket === "SUCCESS" && !row.details?.member && rowMatches(deps, row, filter),
        )
        .toSorted((a, b) => comparePositions(b, a))
        .map(({ id }) => id),
  };
}

async function pageOf(
  deps: ListingDeps,
  filter: TaskFilter,
  page: TaskPage,
): Promise<readonly TaskRecord[]> {
  if (filter.search !== undefined) return search(deps, filter, page);
  const taken = takePage(deps, filter, page, rowsFor(deps.replica, filter, page));
  const records = await recordsOf(deps, taken, filter);
  const last = taken.at(-1);
  if (last === undefined || records.length === taken.length) return records;
  // Replace unreadable records with later ones, because a short page signals the end of the list.
  const rest = { ...page, offset: 0, limit: page.limit - records.length, after: last };
  return [...records, ...(await pageOf(deps, filter, rest))];
}

function takePage(
  deps: ListingDeps,
  filter: TaskFilter,
  { offset, limit }: TaskPage,
  rows: MergedRows,
): readonly Row[] {
  if (sourcesFor(deps.replica.rows, filter).every(({ isWhole }) => isWhole)) {
    rows.skip(offset);
    return take(rows, limit);
  }
  return take(matchingRows(deps, filter, rows), offset + limit).slice(offset);
}

function take<T>(items: Iterable<T>, count: number): T[] {
  const taken: T[] = [];
  if (count === 0) return taken;
  for (const item of items) {
    taken.push(item);
    if (taken.length === count) break;
  }
  return taken;
}

async function search(
  deps: ListingDeps,
  filter: TaskFilter,
  page: TaskPage,
): Promise<readonly TaskRecord[]> {
  const end = page.offset + page.limit;
  const found: TaskRecord[] = [];
  for await (const records of searchChunks(deps, filter, page)) {
    if (found.push(...records) >= end) break;
  }
  return found.slice(page.offset, end);
}

async function idsOf(deps: ListingDeps, filter: TaskFilter): Promise<readonly TaskId[]> {
  const start = { newestFirst: true };
  if (filter.search === undefined) {
    const rows = matchingRows(deps, filter, rowsFor(deps.replica, filter, start));
    return Array.from(rows, ({ id }) => id);
  }
  const ids: TaskId[] = [];
  for await (const records of searchChunks(deps, filter, start))
    ids.push(...records.map(({ id }) => id));
  return ids;
}

/** The records that contain the search string, with at most one chunk in memory. */
async function* searchChunks(
  deps: ListingDeps,
  filter: TaskFilter,
  start: Pick<TaskPage, "newestFirst" | "after">,
): AsyncGenerator<readonly TaskRecord[]> {
  for (let cursor = start; ;) {
    const rows = take(matchingRows(deps, filter, rowsFor(deps.replica, filter, cursor)), chunkRows);
    const after = rows.at(-1);
    if (after === undefined) return;
    yield await recordsOf(deps, rows, filter);
    cursor = { ...start, after };
  }
}

function* matchingRows(deps: ListingDeps, filter: TaskFilter, rows: Iterable<Row>): Generator<Row> {
  for (const row of rows) if (rowMatches(deps, row, filter)) yield row;
}

/** Subtracting the hidden rows keeps the count of a whole list from reading every row. */
function countRows(deps: ListingDeps, { hidden, ...filter }: TaskFilter): number {
  let count = 0 - (hidden?.size ?? 0);
  for (const { list, isWhole } of sourcesFor(deps.replica.rows, filter)) {
    if (isWhole) count += list.length;
    else for (const row of list) if (rowMatches(deps, row, filter)) count += 1;
  }
  return count;
}

/** Sorted rows that may match a filter. `isWhole` is true if all of them do. */
interface Source {
  readonly list: RowList;
  readonly isWhole: boolean;
}

function sourcesFor(rows: TaskIndex, filter: TaskFilter): readonly Source[] {
  const { ids, states, parent, earlierParents = [], members, ...others } = filter;
  if (ids !== undefined) {
    const list = [...new Set(ids)]
      .flatMap((id) => rows.get(id) ?? [])
      .filter((row) => parent === undefined || row.details?.member?.group === parent);
    return [{ list: list.toSorted(comparePositions), isWhole: false }];
  }
  const isPlain = Object.values(others).every((value) => value === undefined);
  if (parent !== undefined) {
    const isWhole = isPlain && states === undefined;
    return [...earlierParents, parent as TaskId].map((id) => ({
      list: rows.membersOf(id),
      isWhole,
    }));
  }
  return bucketsFor(rows, states).map((bucket) => ({
    list: members === true ? rows.bucket(bucket) : rows.topLevel(bucket),
    isWhole: isPlain && (states === undefined || (bucket !== "open" && bucket !== "claimed")),
  }));
}

/** The rows of all relevant buckets, merged by creation time, starting at the page's cursor. */
function rowsFor(
  { rows }: Replica,
  filter: TaskFilter,
  { newestFirst, after }: Pick<TaskPage, "newestFirst" | "after">,
): MergedRows {
  const { createdAfter } = filter;
  const lists = sourcesFor(rows, filter).map(({ list }) => {
    const from = createdAfter === undefined ? 0 : firstSince(list, createdAfter);
    if (after === undefined) return { rows: list, from, to: list.length };
    const place = firstSince(list, after.createdAt, after.id);
    if (newestFirst) return { rows: list, from, to: place };
    const hasCursorRow = list.at(place)?.id === after.id;
    return { rows: list, from: Math.max(from, hasCursorRow ? place + 1 : place), to: list.length };
  });
  return mergeRows(lists, newestFirst);
}

function bucketsFor(rows: TaskIndex, states: TaskFilter["states"]): readonly Bucket[] {
  if (states === undefined) return rows.buckets();
  const buckets = new Set<Bucket>();
  for (const state of states) {
    if (isFinal(state)) buckets.add(state);
    else if (state === "CLAIMED" || state === "RUNNING") buckets.add("claimed");
    else buckets.add("open");
    // A group that has started can be in these states too.
    if (state === "HELD" || state === "WAITING" || state === "PAUSED") buckets.add("claimed");
    // A task that was given up stays open or claimed until a quorum can close it.
    if (state === "LOST") buckets.add("open").add("claimed");
  }
  return [...buckets];
}

function rowMatches(deps: ListingDeps, row: Row, filter: TaskFilter): boolean {
  if (!summaryMatches(row, filter) || filter.hidden?.has(row.id)) return false;
  if (!kindMatches(deps, row, filter)) return false;
  if (filter.retried !== undefined && isRetried(deps, row, filter) !== filter.retried) return false;
  if (filter.owners?.includes(deps.replica.rows.ownerOf(row)) === false) return false;
  return nodeMatches(deps, row, filter) && stateMatches(deps, row, filter);
}

function kindMatches(deps: ListingDeps, row: Row, filter: TaskFilter): boolean {
  if (filter.automatic === !row.details?.isAutomatic) return false;
  if (filter.groups !== undefined && isGroupRow(deps, row) !== filter.groups) return false;
  return filter.step === undefined || filter.step === row.details?.member?.step;
}

function isGroupRow({ replica }: ListingDeps, { id, finishedAt, record }: Row): boolean {
  if (finishedAt > 0 || record === undefined) return replica.rows.membersOf(id).length > 0;
  return isGroup(record.decided.spec);
}

/** Matches by name too: the node may have had another id when it ran the task. */
function nodeMatches(deps: ListingDeps, { node }: Row, { nodes }: TaskFilter): boolean {
  if (nodes === undefined) return true;
  return node !== undefined && (nodes.includes(node) || nodes.includes(deps.nameOf(node)));
}

/** A retry also replaces the members of a step that then runs with fewer items, or not at all. */
function isRetried({ replica }: ListingDeps, row: Row, { counts }: TaskFilter): boolean {
  const member = row.details?.member;
  return (member && counts?.(member)) === false || replica.rows.retriedBy(row.id) !== undefined;
}

/** The state of an open or claimed task is computed, so its row holds the whole record. */
function stateMatches(deps: ListingDeps, row: Row, filter: TaskFilter): boolean {
  if (filter.states === undefined) return true;
  if (row.finishedAt > 0) return filter.states.some((state) => state === row.bucket);
  const value = row.record?.decided.value;
  if (filter.withRestored && value?.phase === "OPEN" && value.restored === "active") return true;
  return row.record !== undefined && filter.states.includes(deps.stateOf(row.record));
}

async function recordsOf(
  { store }: ListingDeps,
  rows: readonly Row[],
  filter: TaskFilter,
): Promise<readonly TaskRecord[]> {
  // Take the in-memory records before awaiting, because they may be evicted during the read.
  const records = rows.map((row) => row.record);
  const missing = [...records.keys()].filter((index) => records[index] === undefined);
  if (missing.length > 0) {
    const ids = missing.map((index) => rows[index]?.id ?? "");
    const read = await store.getMany("task", ids);
    for (const [place, index] of missing.entries()) records[index] = read[place];
  }
  return records.filter(
    (record) =>
      record !== undefined && (filter.search === undefined || containsText(record, filter)),
  ) as readonly TaskRecord[];
}
