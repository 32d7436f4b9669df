import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { describeRecord, recordBytes, type RecordWarnings } from "../../core/peer/record-size.ts";
import { epochOf } from "../../core/record/chain.ts";
import { extensionFields } from "../../core/record/extension-fields.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Resettable } from "../base/lifecycle.ts";
import type { Replica } from "./replica.ts";

/** Finds the unfinished records that approach a frame's size. It measures only on request. */
export interface LargeRecords extends Resettable {
  put(record: TaskRecord): void;
  /** Largest first. */
  list(): RecordWarnings["largest"];
}

/** After so few decisions or moves, a record is little more than its spec, which has a limit. */
const fewChanges = 4;

export function createLargeRecords(replica: Pick<Replica, "live">): LargeRecords {
  /** The records that were large at the last request, or may have grown since. */
  const suspects = new Set<TaskId>();
  const sizes = new WeakMap<TaskRecord, number>();

  function sizeOf(record: TaskRecord): number {
    const bytes = sizes.get(record) ?? recordBytes(record);
    sizes.set(record, bytes);
    return bytes;
  }

  return {
    put(record) {
      if (record.decided.value.phase === "CLOSED" || record.removed) suspects.delete(record.id);
      else if (mayHaveGrown(record)) suspects.add(record.id);
    },
    list() {
      const large = [];
      for (const id of suspects) {
        const record = replica.live(id)?.published;
        if (record === undefined || sizeOf(record) <= limits.recordWarningBytes)
          suspects.delete(id);
        else large.push({ name: describeRecord(record), bytes: sizeOf(record) });
      }
      return large.toSorted((a, b) => b.bytes - a.bytes);
    },
    reset: () => suspects.clear(),
  };
}

function mayHaveGrown(record: TaskRecord): boolean {
  if (record.decided.value.seq > fewChanges || epochOf(record) > fewChanges) return true;
  return Object.keys(extensionFields(record)).length > 0;
}
