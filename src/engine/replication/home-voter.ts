import { supports } from "../../core/features.ts";
import type { NodeId } from "../../core/ids.ts";
import { recordKindOf } from "../../core/record/kind.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import { rootTask } from "../replica/root-task.ts";

interface HomeVoterDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly keySpace: KeySpace;
}

/**
 * The node to which this one should return a record for which it is the only voter, if any. Without
 * this, a handoff for a short absence would change for good which machine the work depends on.
 * @see docs/protocol.md#changing-voters
 */
export function homeToReturnTo(deps: HomeVoterDeps, record: TaskRecord): NodeId | undefined {
  const { value, spec } = record.decided;
  const { nodeId, features } = deps.options;
  if (!isOnlyVoter(nodeId, record) || !supports(spec, features)) return undefined;
  // A task that runs here depends on this node anyway.
  if (value.phase === "CLOSED" || isClaimedBy(value, nodeId)) return undefined;
  const home = homeOf(deps, record);
  return home !== undefined && deps.members.canVoteAlone(home, spec) ? home : undefined;
}

/** Named records stay with the key space, so that all of them depend on the same machine. */
function homeOf({ replica, keySpace }: HomeVoterDeps, record: TaskRecord): NodeId | undefined {
  if (recordKindOf(record) === "named") return keySpace.voters()?.voters[0];
  return rootTask(replica, record).chain[0]?.voters[0];
}
