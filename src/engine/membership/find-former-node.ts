import type { NodeId } from "../../core/ids.ts";
import { shortNodeId } from "../../core/membership/member.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { Replica } from "../replica/replica.ts";
import type { Members } from "./members.ts";

interface FindFormerNodeDeps {
  readonly replica: Replica;
  readonly members: Members;
}

/**
 * The node of that id, or of the end of it that is shown, which is no member and which tasks wait
 * for all the same: everybody who knew it is gone as well.
 */
export function findFormerNode(
  { members, replica }: FindFormerNodeDeps,
  idOrEnd: string,
): NodeId | undefined {
  const isMeant = (node: NodeId): boolean =>
    members.find(node) === undefined && (node === idOrEnd || shortNodeId(node) === idOrEnd);
  for (const { working } of replica.liveTasks()) {
    const node = namedBy(working).find(isMeant);
    if (node !== undefined) return node;
  }
  return undefined;
}

function namedBy(record: TaskRecord): readonly NodeId[] {
  const { value } = record.decided;
  return value.phase === "CLAIMED" ? [value.owner, ...votersOf(record)] : votersOf(record);
}
