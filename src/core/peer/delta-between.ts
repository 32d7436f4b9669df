import { sameData } from "../compare.ts";
import { extensionFields } from "../task/extension-fields.ts";
import type { TaskRecord } from "../task/record.ts";
import type { Delta } from "./delta.ts";

/** What is new of a task, for those who have its record. */
export type Change = Extract<Delta, { readonly kind: "change" }>;

/**
 * What `after` adds to `before`, in as little as can be; undefined where that is nothing. It takes
 * the whole record where there was none, and for what a change has no room for: another content,
 * and fields of later versions.
 */
export function deltaBetween(before: TaskRecord | undefined, after: TaskRecord): Delta | undefined {
  if (before === undefined || !fitsChange(before, after)) return { kind: "task", record: after };
  const { epoch, value } = after.decided;
  const isKnown = before.decided.epoch === epoch && sameData(before.decided.value, value);
  const parts = present({
    decided: isKnown ? undefined : { epoch, value },
    chain: sameData(before.chain, after.chain) ? undefined : after.chain,
    started: newFacts(before.started, after.started),
    ended: newFacts(before.ended, after.ended),
    late: newFacts(before.late, after.late),
    removed: (after.removed && !before.removed) || undefined,
    forced: (after.forced && !before.forced) || undefined,
  });
  return Object.keys(parts).length === 0 ? undefined : { kind: "change", id: after.id, ...parts };
}

/**
 * The record that a change stands for, to be joined with `record`, which is the one that is here.
 * Undefined where the change names another content than the one that is here: then the whole record
 * must be fetched.
 */
export function applyDelta(record: TaskRecord, change: Change): TaskRecord | undefined {
  const { spec, value } = record.decided;
  // Part by part: what else a later version tells with a change need not belong into the record.
  const { chain, decided, started, ended, late, removed, forced } = { ...record, ...change };
  if (decided.value.specHash !== value.specHash) return undefined;
  const parts = { chain, decided: { ...decided, spec }, started, ended, late, removed, forced };
  return { ...record, ...parts };
}

function fitsChange(before: TaskRecord, after: TaskRecord): boolean {
  return (
    before.decided.value.specHash === after.decided.value.specHash &&
    sameData(extensionFields(before), extensionFields(after))
  );
}

type Facts<T> = Readonly<Record<number, T>>;

function newFacts<T>(before: Facts<T>, after: Facts<T>): Facts<T> | undefined {
  const entries = Object.entries(after).filter(([n, fact]) => !sameData(before[Number(n)], fact));
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

type Present<T> = { readonly [K in keyof T]?: Exclude<T[K], undefined> };

/** Without the members that are undefined. */
function present<T extends object>(parts: T): Present<T> {
  const entries = Object.entries(parts).filter(([, part]) => part !== undefined);
  return Object.fromEntries(entries) as Present<T>;
}
