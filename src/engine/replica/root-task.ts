import { undefinedIf } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isAlwaysRun } from "../../core/schedule/always.ts";
import { isUnattended } from "../../core/task/stay.ts";
import type { Replica } from "./replica.ts";
import type { Row } from "./rows/row.ts";

/** The outermost group of a task that this node has, or else the task itself. */
export function outermostGroup({ rows }: Replica, row: Row): Row {
  let found = row;
  // Bounded, because imported records could form a cycle. Each workflow level can add an array.
  for (let depth = 0; depth <= 2 * limits.workflowDepthMax; depth += 1) {
    const id = found.details?.member?.group;
    const group = id === undefined ? undefined : rows.get(id);
    if (group === undefined) break;
    found = group;
  }
  return found;
}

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
