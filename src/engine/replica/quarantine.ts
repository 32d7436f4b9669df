import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { recordDigest } from "../../core/reconcile/digest.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { fitToFrame } from "../base/frame-size.ts";
import type { EnginePorts } from "../base/ports.ts";

/**
 * Rejects records that pass their schema but that this version cannot process. If stored, such a
 * record would break every frame that carries it, on every node.
 * @see docs/protocol.md, "Data from newer versions"
 */
export interface Quarantine {
  /** Whether the record may be stored. A rejected task is counted and logged once. */
  admits(record: TaskRecord): boolean;
  /** Whether the most recently received record of the task was rejected. */
  has(id: TaskId): boolean;
  ids(): readonly TaskId[];
  /** Whether a quarantined task has a key. If so, this node does not know all keys in use. */
  hasKeyed(): boolean;
}

export function createQuarantine({ log, metrics }: EnginePorts): Quarantine {
  const quarantined = new Map<TaskId, { readonly isKeyed: boolean }>();

  function add({ id, decided }: TaskRecord, error: unknown): void {
    if (quarantined.has(id) || quarantined.size >= limits.quarantinedMax) return;
    quarantined.set(id, { isKeyed: decided.spec.key !== undefined });
    log.error("quarantined a record that this version cannot process", { task: id, error });
    metrics.count("records_quarantined_total");
  }

  return {
    admits(record) {
      try {
        dryRun(record);
      } catch (error) {
        add(record, error);
        return false;
      }
      quarantined.delete(record.id);
      return true;
    },
    has: (id) => quarantined.has(id),
    ids: () => [...quarantined.keys()],
    hasKeyed: () => [...quarantined.values()].some(({ isKeyed }) => isKeyed),
  };
}

/** Runs the operations that read the whole record, including fields that no schema checked. */
function dryRun(record: TaskRecord): void {
  recordDigest(record);
  fitToFrame(record);
}
