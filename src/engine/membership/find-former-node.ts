import type { NodeId } from "../../core/ids.ts";
import { shortNodeId } from "../../core/membership/member.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import type { Replica } from "../replica/replica.ts";
import type { Members } from "./members.ts";

interface FindFormerNodeDeps {
  readonly replica: Replica;
  readonly members: Members;
}

/**
 * Finds, by full or short id, a node that is not a known member but is still a voter or owner of a
 * live task. This happens when all members that knew the node are gone too.
 */
export function findFormerNode(
  { members, replica }: FindFormerNodeDeps,
  idOrShortId: string,
): NodeId | undefined {
  const matches = (node: NodeId): boolean =>
    members.find(node) === undefined && (node === idOrShortId || shortNodeId(node) === idOrShortId);
  for (const { working } of replica.liveTasks()) {
    const node = ownerAndVoters(working).find(matches);
    if (node !== undefined) return node;
  }
  return undefined;
}

export function ownerAndVoters(record: TaskRecord): readonly NodeId[] {
  const { value } = record.decided;
  return value.phase === "CLAIMED" ? [value.owner, ...votersOf(record)] : votersOf(record);
}
