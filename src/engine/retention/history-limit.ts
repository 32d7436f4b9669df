import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { comparePositions } from "../../core/task/filter.ts";
import { hasStayedLong, isForever } from "../../core/task/leaves-at.ts";
import { chunksOf } from "../base/chunks.ts";
import { isCaughtUp, type Session } from "../base/session.ts";
import type { ExpiryTime } from "../membership/cluster-time.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import { keptWith } from "../replica/continued-by.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";
import type { Collector } from "./collect.ts";

interface HistoryLimitDeps {
  readonly session: Session;
  readonly replica: Replica;
  readonly cleanupIndex: CleanupIndex;
  readonly noticeIndex: NoticeIndex;
  readonly expiryTime: ExpiryTime;
  readonly collector: Collector;
}

/** A task with its members and cleanups, which are deleted together or not at all. */
interface Family {
  readonly root: Row;
  readonly size: number;
}

/** All nodes check at the start of each hour, so they delete the same tasks at the same time. */
const checkEveryMs = 3_600_000;
const passTasks = 10_000;
const batchTasks = 200;

/** @see docs/protocol.md#retention-and-tombstones */
export interface HistoryLimit {
  /** If too many tasks stay, deletes the oldest whose records prove that they wrote no files. */
  enforce(): Promise<void>;
  /** The number of tasks that stay, if the last check could not bring it down to the limit. */
  exceeded(): number | undefined;
}

export function createHistoryLimit(deps: HistoryLimitDeps): HistoryLimit {
  let checkedHour: number | undefined;
  let excess = 0;
  return {
    async enforce() {
      const now = deps.expiryTime();
      const hour = Math.floor(now / checkEveryMs);
      if (hour !== checkedHour && isCaughtUp(deps.session)) {
        checkedHour = hour;
        excess = await shorten(deps, now);
      } else if (excess > 0) excess = excessTasks(deps);
    },
    exceeded: () => (excess > 0 ? limits.stayingTasksMax + excess : undefined),
  };
}

/** Returns the excess that remains. */
async function shorten(deps: HistoryLimitDeps, now: number): Promise<number> {
  let before = Infinity;
  let excess = excessTasks(deps);
  while (excess > 0 && excess < before && isCaughtUp(deps.session)) {
    const ids = oldestEmpty(deps, Math.min(excess, passTasks), now);
    for (const batch of chunksOf(ids, batchTasks))
      await deps.collector.collect(batch, (id) => isStillUnused(deps, id, now));
    before = excess;
    excess = excessTasks(deps);
  }
  return excess;
}

function excessTasks({ replica: { rows } }: HistoryLimitDeps): number {
  if (rows.size() <= limits.stayingTasksMax) return 0;
  return Math.max(0, rows.stayingCount() - limits.stayingTasksMax);
}

/** The roots of the oldest families without files that together have `wanted` tasks. */
function oldestEmpty(deps: HistoryLimitDeps, wanted: number, now: number): readonly TaskId[] {
  const { rows } = deps.replica;
  const found = rows
    .buckets()
    .flatMap((bucket) => firstOf(emptyFamilies(deps, rows.emptyAndOld(bucket, now)), wanted));
  const oldestFirst = found.toSorted((a, b) => comparePositions(a.root, b.root));
  return firstOf(oldestFirst, wanted).map(({ root }) => root.id);
}

function firstOf(families: Iterable<Family>, wanted: number): readonly Family[] {
  const taken: Family[] = [];
  let tasks = 0;
  for (const family of families) {
    taken.push(family);
    tasks += family.size;
    if (tasks >= wanted) break;
  }
  return taken;
}

function* emptyFamilies(deps: HistoryLimitDeps, candidates: Iterable<Row>): Generator<Family> {
  const { rows } = deps.replica;
  for (const root of candidates) {
    const size = keptWith(rows, root) === undefined ? sizeIfEmpty(deps, root) : undefined;
    if (size !== undefined) yield { root, size };
  }
}

/** Undefined if any task of the family may have files, is needed, or is missing on this node. */
function sizeIfEmpty(deps: HistoryLimitDeps, row: Row): number | undefined {
  const { rows } = deps.replica;
  const members = rows.membersOf(row.id);
  if (row.emptyWith !== members.length || isForever(row.leavesAt) || isNeeded(deps, row.id))
    return undefined;
  let size = 1;
  for (const parts of [members, rows.cleanupsOf(row.id)]) {
    for (const part of parts) {
      const own = sizeIfEmpty(deps, part);
      if (own === undefined) return undefined;
      size += own;
    }
  }
  return size;
}

function isNeeded({ replica, noticeIndex, cleanupIndex }: HistoryLimitDeps, id: TaskId): boolean {
  const isAwaited = replica.rows.dependentsOf(id).length > 0;
  return isAwaited || noticeIndex.isNeeded(id) || cleanupIndex.owed.has(id);
}

/** A group may have been retried since it was chosen. */
function isStillUnused(deps: HistoryLimitDeps, id: TaskId, now: number): boolean {
  const row = deps.replica.rows.get(id);
  return row?.emptyWith !== undefined && hasStayedLong(row.leavesAt, now) && !isNeeded(deps, id);
}
