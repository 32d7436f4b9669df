import { canExpire } from "../gang/gang.ts";
import type { TaskRecord } from "../record/record.ts";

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
