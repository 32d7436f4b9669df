import type { TaskRecord, Decided } from "../record/record.ts";

type Expiring = Pick<TaskRecord, "decided"> & { readonly createdAt?: number };

/** When the task ends without starting, if it is still waiting by then. */
export function expiryOf({ decided, createdAt = 0 }: Expiring): number | undefined {
  if (!canExpire(decided)) return undefined;
  const { expires, startBy = 0, schedule, member } = decided.spec;
  const { n, rev } = decided.value;
  // A user who pauses or edits a run decides its time. A stored retry may have the field too.
  const isDue = schedule && !member && n === 0 && rev === 0 && startBy > createdAt;
  return expires ?? (isDue ? startBy : undefined);
}

/** A group no longer expires once it has started. A gang starts with its first "go". */
export function canExpire({ spec, value }: Decided): boolean {
  if (spec.progress === undefined) return true;
  const { gang } = spec.progress;
  return value.n === 0 && gang?.failures === 0 && gang.go === undefined;
}
