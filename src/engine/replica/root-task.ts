import { undefinedIf } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isAlwaysRun } from "../../core/schedule/always.ts";
import { isUnattended } from "../../core/task/stay.ts";
import type { Replica } from "./replica.ts";

/** The outermost unfinished group that the task belongs to, or else the task itself. */
export function rootTask(replica: Pick<Replica, "live">, record: TaskRecord): TaskRecord {
  const { member } = record.decided.spec;
  const group = member && replica.live(member.group)?.working;
  return group === undefined ? record : rootTask(replica, group);
}

/**
 * Whether the task, or the one that it belongs to, `isUnattended`. False if that is unknown, and
 * for the run of an `@always` schedule, because people work inside servers such as Jupyter.
 */
export async function isUnattendedTask(
  replica: Pick<Replica, "fetch">,
  id: TaskId | undefined,
): Promise<boolean> {
  const record = id && (await replica.fetch(id).catch(undefinedIf("RECORD_DAMAGED")));
  if (!record) return false;
  const { spec } = record.decided;
  const parent = spec.member?.group ?? spec.cleanupOf?.id;
  if (parent) return isUnattendedTask(replica, parent);
  return isUnattended(spec) && !isAlwaysRun(spec);
}
