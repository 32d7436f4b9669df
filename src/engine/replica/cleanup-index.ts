import { cleanupId } from "../../core/cleanup/cleanup-record.ts";
import { orderIn } from "../../core/cleanup/order.ts";
import { detachedId, type Hash, type TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { awaitsResume, type CleanupOrder } from "../../core/register/value.ts";
import type { GoneNumbers } from "./gone-numbers.ts";
import type { Replica } from "./replica.ts";

interface CleanupIndexDeps {
  readonly hash: Hash;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
}

/** The state of the cleanups that tasks have ordered, as far as this node knows it. */
export interface CleanupIndex {
  /** The tasks whose cleanup this node may still have to create. They must not be deleted. */
  readonly owed: Set<TaskId>;
  /** Indexes a record that is on disk. */
  put(record: TaskRecord): void;
  /** The task's order, unless this node has, or has had, that cleanup. */
  uncreated(record: TaskRecord): CleanupOrder | undefined;
  /** The id of the task's last cleanup, unless that is known to have ended. */
  unended(record: TaskRecord): TaskId | undefined;
  reset(): void;
}

export function createCleanupIndex({ hash, replica, gone }: CleanupIndexDeps): CleanupIndex {
  const owed = new Set<TaskId>();

  const isDeleted = (order: CleanupOrder, id: TaskId): boolean =>
    replica.removed.has(id) || gone.has(order);

  function uncreated(record: TaskRecord): CleanupOrder | undefined {
    const order = orderOf(record);
    // A restore brings the cleanup too.
    if (order === undefined || awaitsResume(record.decided.value)) return undefined;
    const id = cleanupId(hash, order);
    const isKnown = replica.rows.get(id) !== undefined || replica.damaged.has(id);
    return isKnown || isDeleted(order, id) ? undefined : order;
  }

  return {
    owed,
    uncreated,
    put(record) {
      if (uncreated(record) !== undefined) owed.add(detachedId(record.id));
    },
    unended(record) {
      const order = orderOf(record);
      if (order === undefined) return undefined;
      const id = cleanupId(hash, order);
      const row = replica.rows.get(id);
      const hasEnded = row ? row.finishedAt > 0 || row.record?.forced : isDeleted(order, id);
      return hasEnded === true ? undefined : id;
    },
    reset: () => owed.clear(),
  };
}

/** An imported task was cleaned up by the cluster in which it ran. */
function orderOf({ decided, imported }: TaskRecord): CleanupOrder | undefined {
  return imported === undefined ? orderIn(decided.value) : undefined;
}
