import type { NodeId } from "../../core/ids.ts";
import { traitsOf } from "../../core/record/kind.ts";
import { votersOf } from "../../core/record/record.ts";
import { quorum } from "../../core/register/value.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { isUnleased } from "../replication/move-voters.ts";

interface HeldVotesDeps {
  readonly replica: Replica;
  readonly members: Members;
}

/**
 * The records that still need their voters, and that one of `nodes` votes on, if given. The key
 * space is not among them, because it moves by its own protocol.
 */
export function openRecords(
  { replica }: Pick<HeldVotesDeps, "replica">,
  nodes?: ReadonlySet<NodeId>,
): readonly LiveTask[] {
  const found: LiveTask[] = [];
  for (const task of replica.liveTasks()) {
    const { working, published } = task;
    if (nodes !== undefined && !votersOf(working).some((id) => nodes.has(id))) continue;
    const isOver = working.decided.value.phase === "CLOSED" || working.removed || working.forced;
    if (published !== undefined && !isOver && traitsOf(working).failsOver) found.push(task);
  }
  return found;
}

/** The open records that one of `nodes` votes on, and that could move now. */
export function movableRecords(
  deps: HeldVotesDeps,
  nodes: ReadonlySet<NodeId>,
): readonly LiveTask[] {
  return openRecords(deps, nodes).filter(
    ({ working }) => hasQuorum(votersOf(working), deps.members.isAlive) && !isUnleased(working),
  );
}

export function hasQuorum(voters: readonly NodeId[], counts: (voter: NodeId) => boolean): boolean {
  return voters.filter(counts).length >= quorum(voters.length);
}
