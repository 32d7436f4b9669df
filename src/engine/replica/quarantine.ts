import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { recordDigest } from "../../core/reconcile/digest.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { fitToFrame } from "../base/frame-size.ts";
import type { EnginePorts } from "../base/ports.ts";

/**
 * Keeps out records that pass their schema, and that this version fails at all the same. On disk
 * such a one would spoil each frame that it travels in, on every node (PROTOCOL section 4).
 */
export interface Quarantine {
  /** Whether the record may be taken in; one that may not is counted and logged, once. */
  admits(record: TaskRecord): boolean;
  /** Whether the last that was heard of the task was kept out. */
  has(id: TaskId): boolean;
  ids(): readonly TaskId[];
  /** Whether a key has made one of them: then this node does not know all keys that are used. */
  hasKeyed(): boolean;
}

export function createQuarantine({ log, metrics }: EnginePorts): Quarantine {
  const kept = new Map<TaskId, { readonly isKeyed: boolean }>();

  function keepOut({ id, decided }: TaskRecord, error: unknown): void {
    if (kept.has(id) || kept.size >= limits.quarantinedMax) return;
    kept.set(id, { isKeyed: decided.spec.key !== undefined });
    log.error("a record can't be handled, and is kept out", { task: id, error });
    metrics.count("records_quarantined_total");
  }

  return {
    admits(record) {
      try {
        rehearse(record);
      } catch (error) {
        keepOut(record, error);
        return false;
      }
      kept.delete(record.id);
      return true;
    },
    has: (id) => kept.has(id),
    ids: () => [...kept.keys()],
    hasKeyed: () => [...kept.values()].some(({ isKeyed }) => isKeyed),
  };
}

/** What is done with all of a record, also with the fields that no schema here has looked at. */
function rehearse(record: TaskRecord): void {
  recordDigest(record);
  fitToFrame(record);
}
