import type { NodeId } from "../../core/ids.ts";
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
  load(origin: NodeId, intervals: GoneIntervals): void;
  reset(): void;
}

export function createGoneNumbers(): GoneNumbers {
  const gone = new Map<NodeId, GoneIntervals>();
  return {
    has: ({ origin, boot, seq }) => hasGone(gone.get(origin) ?? {}, boot, seq),
    add({ origin, boot, seq }) {
      const value = addGone(gone.get(origin) ?? {}, boot, seq);
      gone.set(origin, value);
      return { kind: "put", table: "gone", key: origin, value };
    },
    load: (origin, intervals) => void gone.set(origin, intervals),
    reset: () => gone.clear(),
  };
}
