import type { NodeId } from "../../core/ids.ts";
import { votersOf } from "../../core/record/record.ts";
import type { Members } from "../membership/members.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { LiveTask } from "../replica/replica.ts";
import { otherVoters } from "./other-voters.ts";

interface CollectedDeps {
  readonly self: NodeId;
  readonly members: Members;
}

/**
 * Whether most of the other voters have deleted the task. A voter without the register may just
 * have missed the Create, so send each the record: it either creates the register or reports the
 * task as deleted.
 */
export async function isCollected(
  { members, self }: CollectedDeps,
  task: LiveTask,
): Promise<boolean> {
  const { others } = otherVoters(self, votersOf(task.working));
  const responses = await Promise.all(
    others.map((voter) => storeRecords(members.rpc, voter, [task.working])),
  );
  return responses.filter(({ gone }) => gone.length > 0).length > others.length / 2;
}
