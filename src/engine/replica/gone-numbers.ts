import type { TaskRecord } from "../../core/record/record.ts";
import { type GoneIntervals, hasGone, addGone } from "../../core/register/gone.ts";
import type { StoreOperation } from "../../ports/store.ts";

type TaskNumber = Pick<TaskRecord, "origin" | "boot" | "seq">;

/**
 * Tombstones of deleted and abandoned tasks, kept forever as intervals of each origin's task
 * numbers, so that no node can bring such a task back.
 */
export interface GoneNumbers {
  has(task: TaskNumber): boolean;
  /** Adds the tombstone in memory, and returns the write that stores it. */
  add(task: TaskNumber): StoreOperation;
  load(key: string, intervals: GoneIntervals): void;
  reset(): void;
}

/**
 * Each deletion rewrites its row, and each task that stays between deleted ones adds an interval.
 * So the origin's own row takes only this many, and further tombstones go into pages.
 */
const rowIntervalsMax = 1_000;
/** Stored keys depend on it, so it must never change. */
const pageNumbers = 8_192;

export function createGoneNumbers(): GoneNumbers {
  const rows = new Map<string, GoneIntervals>();
  const isIn = (key: string, { boot, seq }: TaskNumber) => hasGone(rows.get(key) ?? {}, boot, seq);
  return {
    has: (task) => isIn(task.origin, task) || isIn(pageOf(task), task),
    add(task) {
      const key = isFull(rows.get(task.origin)) ? pageOf(task) : task.origin;
      const value = addGone(rows.get(key) ?? {}, task.boot, task.seq);
      rows.set(key, value);
      return { kind: "put", table: "gone", key, value };
    },
    load: (key, intervals) => void rows.set(key, intervals),
    reset: () => rows.clear(),
  };
}

function pageOf({ origin, boot, seq }: TaskNumber): string {
  return `${origin}/${boot}/${Math.floor(seq / pageNumbers)}`;
}

function isFull(row: GoneIntervals = {}): boolean {
  return Object.values(row).reduce((sum, { length }) => sum + length, 0) >= rowIntervalsMax;
}
