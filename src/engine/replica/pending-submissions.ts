import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Store, StoreOperation } from "../../ports/store.ts";
import type { Replica } from "./replica.ts";

/**
 * Submissions whose idempotency key cannot be decided yet. Only this node stores and lists them,
 * until the voters decide which task the key creates.
 */
export interface PendingSubmissions {
  has(id: TaskId): boolean;
  reasonFor(id: TaskId): string | undefined;
  /** A copy for a response. It stays pending, even if the submission is withdrawn meanwhile. */
  snapshot(draft: TaskRecord, reason: string): TaskRecord;
  /** Like `reasonFor`, but also for a snapshot. */
  reasonOf(record: TaskRecord): string | undefined;
  all(): readonly TaskRecord[];
  /** @throws STORE_UNAVAILABLE */
  keep(draft: TaskRecord, reason: string): Promise<void>;
  /** Restores a submission that was read from disk. */
  load(draft: TaskRecord): void;
  /** Forgets a decided or withdrawn submission, and returns the writes that delete it. */
  drop(id: TaskId): readonly StoreOperation[];
  reset(): void;
}

export function createPendingSubmissions(store: Store, replica: Replica): PendingSubmissions {
  const pending = new Map<TaskId, { readonly draft: TaskRecord; readonly reason: string }>();
  const snapshots = new WeakMap<TaskRecord, string>();

  return {
    has: (id) => pending.has(id),
    reasonFor: (id) => pending.get(id)?.reason,
    snapshot(draft, reason) {
      const copy = { ...draft };
      snapshots.set(copy, reason);
      return copy;
    },
    reasonOf: (record) => pending.get(record.id)?.reason ?? snapshots.get(record),
    all: () => [...pending.values()].map(({ draft }) => draft),
    async keep(draft, reason) {
      pending.set(draft.id, { draft, reason });
      await store.write([{ kind: "put", table: "pending", key: draft.id, value: draft }]);
      // List it only once it is on disk, unless the key's task has arrived meanwhile.
      if (pending.get(draft.id)?.draft === draft) replica.rows.put(draft);
    },
    load(draft) {
      const reason = "its key was still undecided when this node restarted";
      pending.set(draft.id, { draft, reason });
      replica.rows.put(draft);
    },
    drop(id) {
      if (!pending.delete(id)) return [];
      replica.rows.remove(id);
      return [{ kind: "delete", table: "pending", key: id }];
    },
    reset: () => pending.clear(),
  };
}
