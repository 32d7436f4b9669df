import type { NodeId } from "../../core/ids.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";

export function isOnlyVoter(self: NodeId, record: TaskRecord): boolean {
  const voters = votersOf(record);
  return voters.length === 1 && voters[0] === self;
}
