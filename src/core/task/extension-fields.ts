import { compareData } from "../compare.ts";
import type { TaskRecord } from "./record.ts";

/** Top-level fields of a record that its first form does not have: plain data by name. */
export type ExtensionFields = Readonly<Record<string, unknown>>;

/**
 * The fields of the first form, each of which is joined and digested in its own way. This list
 * stays as it is: whoever adds a field to the record leaves it to the rules for later fields, which
 * older nodes follow too, or two versions would never agree on a record.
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

/** Later fields that this version knows: whoever adds one names it here, too. */
const known: ReadonlySet<string> = new Set<keyof TaskRecord>(["imported", "checkpoint"]);

const none: ExtensionFields = {};

/**
 * What a newer Blanket has put into a record beyond the first form. It is kept, passed on and
 * digested, whether this version knows it or not (PROTOCOL F21).
 */
export function extensionFields(record: TaskRecord): ExtensionFields {
  if (Object.keys(record).every((name) => firstFields.has(name))) return none;
  const entries = Object.entries(record).filter(
    ([name, value]) => !firstFields.has(name) && value !== undefined,
  );
  return Object.fromEntries(entries);
}

/** Whether a newer Blanket has put something into the record that this version does not know. */
export function isNewer(record: TaskRecord): boolean {
  return Object.keys(extensionFields(record)).some((name) => !known.has(name));
}

/** By name the greater in the order of plain data; the very object `a` where `b` adds nothing. */
export function joinExtensionFields(a: ExtensionFields, b: ExtensionFields): ExtensionFields {
  let joined = a;
  for (const [name, theirs] of Object.entries(b)) {
    if (compareData(a[name], theirs) < 0) joined = { ...joined, [name]: theirs };
  }
  return joined;
}
