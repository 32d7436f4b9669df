import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Replica } from "../replica/replica.ts";

/** An unfinished task and the groups above it, as far as this node knows them. */
export function lineageOf(replica: Replica, id: TaskId | undefined): readonly TaskRecord[] {
  const record = id && replica.live(id)?.published;
  return record ? [record, ...lineageOf(replica, record.decided.spec.member?.group)] : [];
}
