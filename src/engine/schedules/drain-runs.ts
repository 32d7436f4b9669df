import type { NodeId } from "../../core/ids.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { hasTags } from "../../core/placement/eligible.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { carried } from "../../core/register/value.ts";
import { isAlwaysRun } from "../../core/schedule/always.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { EngineOptions } from "../base/ports.ts";
import { claimedMembers } from "../replica/claimed-members.ts";
import type { Replica } from "../replica/replica.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import type { TaskActions } from "../tasks/task-actions.ts";

export interface DrainRunsDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly antiEntropy: AntiEntropy;
  readonly taskActions: TaskActions;
}

/**
 * Cancels the `@always` runs on a node that has just been cordoned, because they would never end.
 * @throws the errors of a cancellation
 */
export async function drainAlwaysRuns(deps: DrainRunsDeps, node: NodeView): Promise<void> {
  const { options, replica, antiEntropy, taskActions } = deps;
  const id = node.id as NodeId;
  const unended = () =>
    Array.from(replica.liveTasks(), ({ working }) => working).filter(
      ({ decided: { spec, value }, forced, removed }) =>
        isAlwaysRun(spec) && !spec.member && value.phase !== "CLOSED" && !forced && !removed,
    );
  if (unended().length === 0) return;
  if (id !== options.nodeId) await antiEntropy.syncWith(id);
  function isOnNode({ decided: { spec, value } }: TaskRecord): boolean {
    const current = carried(value);
    if (current.phase === "CLAIMED") return current.owner === id;
    if (current.phase !== "OPEN" || current.paused || spec.progress) return false;
    // The node may have begun to claim it before it was cordoned.
    return hasTags(needsOf(spec).tags, new Set(node.tags));
  }
  const runs = unended().filter((run) =>
    [run, ...claimedMembers(replica.rows, run)].some(isOnNode),
  );
  await Promise.all(
    runs.map((run) =>
      taskActions.cancel(run.id).catch((error: unknown) => {
        if (unended().some((other) => other.id === run.id)) throw error;
      }),
    ),
  );
}
