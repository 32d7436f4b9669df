import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { Store, StoreOperation } from "../../ports/store.ts";
import type { Replica } from "./replica.ts";

/**
 * Submissions under keys that nobody can decide about now: they are kept here, on disk and in the
 * lists of this node alone, until it is known which task the key makes.
 */
export interface PendingSubmissions {
  has(id: TaskId): boolean;
  reasonFor(id: TaskId): string | undefined;
  all(): readonly TaskRecord[];
  /** @throws STORE_UNAVAILABLE */
  keep(draft: TaskRecord, reason: string): Promise<void>;
  /** As read from disk. */
  load(draft: TaskRecord): void;
  /** It is known now, or nobody wants it any more; the writes that make it so on disk. */
  drop(id: TaskId): readonly StoreOperation[];
  reset(): void;
}

export function createPendingSubmissions(store: Store, replica: Replica): PendingSubmissions {
  const pending = new Map<TaskId, { readonly draft: TaskRecord; readonly reason: string }>();

  function hold(draft: TaskRecord, reason: string): void {
    pending.set(draft.id, { draft, reason });
    replica.rows.put(draft);
  }

  return {
    has: (id) => pending.has(id),
    reasonFor: (id) => pending.get(id)?.reason,
    all: () => [...pending.values()].map(({ draft }) => draft),
    async keep(draft, reason) {
      hold(draft, reason);
      await store.write([{ kind: "put", table: "pending", key: draft.id, value: draft }]);
    },
    load: (draft) => hold(draft, "this node has restarted since"),
    drop(id) {
      if (!pending.delete(id)) return [];
      replica.rows.remove(id);
      return [{ kind: "delete", table: "pending", key: id }];
    },
    reset: () => pending.clear(),
  };
}
