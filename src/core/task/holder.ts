import type { NodeId } from "../ids.ts";
import type { TaskRecord } from "./record.ts";

/**
 * The node that stores an attempt's files, by default those of the newest attempt. Undefined if no
 * attempt has started.
 */
export function holderOf(record: TaskRecord, attempt?: number): NodeId | undefined {
  const { decided, started, imported } = record;
  if (imported !== undefined) return imported.node;
  const { value } = decided;
  const known = started[attempt ?? value.n]?.node;
  if (known !== undefined || (attempt !== undefined && attempt !== value.n)) return known;
  if (value.phase === "CLAIMED" || value.phase === "CLOSED") return value.owner;
  return Object.values(started).at(-1)?.node;
}
