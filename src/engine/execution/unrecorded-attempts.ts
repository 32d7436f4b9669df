import type { TaskId } from "../../core/ids.ts";
import type { JournalEntry } from "../../core/store/journal.ts";

export interface UnrecordedTask {
  /** Journal entries by attempt number. */
  readonly entries: ReadonlyMap<number, JournalEntry>;
  /** A quorum read of the task is in progress. */
  isReading: boolean;
}

/**
 * Attempts that this node's start journal has but the task's record lacks, because the record is
 * damaged or was restored from an older copy. Such a task is not claimed until that is resolved.
 */
export interface UnrecordedAttempts {
  add(id: TaskId, attempt: number, entry: JournalEntry): void;
  get(id: TaskId): UnrecordedTask | undefined;
  has(id: TaskId): boolean;
  delete(id: TaskId): void;
  ids(): readonly TaskId[];
  reset(): void;
}

export function createUnrecordedAttempts(): UnrecordedAttempts {
  const tasks = new Map<TaskId, UnrecordedTask>();
  return {
    add(id, attempt, entry) {
      const others = tasks.get(id)?.entries ?? [];
      tasks.set(id, { entries: new Map([...others, [attempt, entry]]), isReading: false });
    },
    get: (id) => tasks.get(id),
    has: (id) => tasks.has(id),
    delete: (id) => void tasks.delete(id),
    ids: () => [...tasks.keys()],
    reset: () => tasks.clear(),
  };
}
