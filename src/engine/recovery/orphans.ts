import { isClaimedBy } from "../../core/register/value.ts";
import { decideAfterClaim } from "../consensus/after-claim.ts";
import type { EngineContext } from "../context.ts";
import type { Runs } from "../execution/runs.ts";
import type { LiveTask } from "../replica/replica.ts";

/**
 * Gives back a task that was decided to be this node's without its hearing of it in time: nothing
 * was started, and nothing will be. The start journal tells such a claim from one whose end is
 * still being settled.
 */
export async function releaseOrphan(
  context: EngineContext,
  runs: Runs,
  task: LiveTask,
): Promise<void> {
  const { options, ports, decisions } = context;
  const isOrphan = (): boolean => {
    const value = task.published?.decided.value;
    const isOwn = isClaimedBy(value, options.nodeId);
    const isIdle = task.pending === 0 && !decisions.isBusy(task.id);
    return isOwn && isIdle && !runs.has(task.id, value.n);
  };
  const { n } = task.working.decided.value;
  if (!isOrphan()) return;
  const journal = await ports.store.get("journal", `${task.id}/${n}`);
  if (journal !== undefined || !isOrphan() || task.working.decided.value.n !== n) return;
  const at = ports.clock.now();
  await decideAfterClaim(context, task, { command: { kind: "release", n, at } });
}
