import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";

/** Subscriptions to the records of individual tasks. */
export interface Watchers {
  /** Calls `listener` with each new record. Returns a function that unsubscribes. */
  watch(id: TaskId, listener: (record: TaskRecord) => void): () => void;
  notify(record: TaskRecord): void;
  /** Fetches the record of each watched task and sends it to the task's listeners. */
  renotify(fetch: (id: TaskId) => Promise<TaskRecord | undefined>): Promise<void>;
}

/** Is told of each subscription, and may return a function to call when it ends. */
export type OnWatch = (id: TaskId) => (() => void) | undefined;

export function createWatchers(onWatch?: OnWatch): Watchers {
  const watchers = new Map<TaskId, Set<(record: TaskRecord) => void>>();

  function notify(record: TaskRecord): void {
    for (const listener of watchers.get(record.id) ?? []) listener(record);
  }

  return {
    watch(id, listener) {
      const set = watchers.get(id) ?? new Set();
      watchers.set(id, set.add(listener));
      const end = onWatch?.(id);
      return () => {
        end?.();
        set.delete(listener);
        if (set.size === 0) watchers.delete(id);
      };
    },
    notify,
    async renotify(fetch) {
      for (const id of watchers.keys()) {
        const record = await fetch(id);
        if (record !== undefined) notify(record);
      }
    },
  };
}
