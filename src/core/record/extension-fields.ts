import { compareData } from "../compare.ts";
import { isActionField } from "./actions.ts";
import { isHoldingField } from "./holder.ts";
import { isReceiptField } from "./receipt.ts";
import type { TaskRecord } from "./record.ts";

/** Top-level record fields that were added after the first record format, as plain data. */
export type ExtensionFields = Readonly<Record<string, unknown>>;

/**
 * The fields of the first record format, each with its own join and digest rule. Never extend this
 * list. A new field must follow the generic rules for extension fields, which older nodes also
 * apply; otherwise two versions would never converge on a record.
 */
const firstFields: ReadonlySet<string> = new Set<keyof TaskRecord>([
  "id",
  "origin",
  "boot",
  "seq",
  "createdAt",
  "fast",
  "chain",
  "decided",
  "started",
  "ended",
  "late",
  "removed",
  "forced",
  "retryOf",
]);

/** Extension fields that this version understands. List each new one here. */
const known: ReadonlySet<string> = new Set<keyof TaskRecord>([
  "imported",
  "checkpoint",
  "isReplaced",
  "job",
  "namedFiles",
  "preemption",
  "ready",
  "saving",
  "takeover",
  "unprepared",
]);

const none: ExtensionFields = {};

/**
 * Returns the record's extension fields. They are stored, replicated and digested whether or not
 * this version understands them (docs/protocol.md).
 */
export function extensionFields(record: TaskRecord): ExtensionFields {
  if (Object.keys(record).every((name) => firstFields.has(name))) return none;
  const entries = Object.entries(record).filter(
    ([name, value]) => !firstFields.has(name) && value !== undefined,
  );
  return Object.fromEntries(entries);
}

/** Whether the record has a field from a newer Blanket that this version does not understand. */
export function isNewer(record: TaskRecord): boolean {
  return Object.keys(extensionFields(record)).some(
    (name) =>
      !known.has(name) && !isHoldingField(name) && !isReceiptField(name) && !isActionField(name),
  );
}

/** Takes the greater value of each field by `compareData`. Returns `a` if `b` adds nothing. */
export function joinExtensionFields(a: ExtensionFields, b: ExtensionFields): ExtensionFields {
  let joined = a;
  for (const [name, theirs] of Object.entries(b)) {
    if (compareData(a[name], theirs) < 0) joined = { ...joined, [name]: theirs };
  }
  return joined;
}
