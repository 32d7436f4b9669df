import type { TaskRecord } from "../../core/record/record.ts";
import type { Replica } from "./replica.ts";

/** The outermost unfinished group that the task belongs to, or else the task itself. */
export function rootTask(replica: Pick<Replica, "live">, record: TaskRecord): TaskRecord {
  const { member } = record.decided.spec;
  const group = member && replica.live(member.group)?.working;
  return group === undefined ? record : rootTask(replica, group);
}
