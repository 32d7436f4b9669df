import { sameData } from "../compare.ts";
import { epochOf } from "../record/chain.ts";
import { extensionFields } from "../record/extension-fields.ts";
import type { TaskRecord } from "../record/record.ts";
import { withoutUndefined } from "../without-undefined.ts";
import type { Delta } from "./delta.ts";

/** An incremental update, for nodes that already have the task's record. */
export type Change = Extract<Delta, { readonly kind: "change" }>;

/**
 * The smallest delta from `before` to `after`, or undefined if nothing changed. It is the whole
 * record if the task is new or if a `change` cannot express the difference, as with a new spec or
 * extension fields.
 */
export function deltaBetween(before: TaskRecord | undefined, after: TaskRecord): Delta | undefined {
  if (before === undefined || !fitsChange(before, after)) return { kind: "task", record: after };
  const { epoch, value } = after.decided;
  const isKnown = before.decided.epoch === epoch && sameData(before.decided.value, value);
  const parts = withoutUndefined({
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
 * Expands a change into a full record, which the caller then joins with the local `record`. Returns
 * undefined if the change refers to a different spec, or to an epoch whose voters are unknown here.
 * The whole record must then be fetched.
 */
export function applyDelta(record: TaskRecord, change: Change): TaskRecord | undefined {
  const { spec, value } = record.decided;
  // Pick known parts only: a later version may add fields that do not belong in the record.
  const { chain, decided, started, ended, late, removed, forced } = { ...record, ...change };
  if (decided.value.specHash !== value.specHash) return undefined;
  if (decided.epoch > epochOf({ chain })) return undefined;
  const parts = { chain, decided: { ...decided, spec }, started, ended, late, removed, forced };
  return { ...record, ...parts };
}

function fitsChange(before: TaskRecord, after: TaskRecord): boolean {
  // A node that missed the checkpoint must not hear of the end alone, and pass on an older one.
  const hasFiles = after.saving !== undefined || after.checkpoint?.tree !== undefined;
  if (hasFiles && !sameData(before.decided.value, after.decided.value)) return false;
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
