import { isClaimedBy } from "../../core/register/value.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { decideAfterClaim } from "../consensus/after-claim.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Runs } from "../execution/runs.ts";
import type { LiveTask } from "../replica/replica.ts";

interface OrphansDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly decisions: Decisions;
  readonly runs: Runs;
}

/**
 * Releases a task whose claim was decided for this node after the node had stopped waiting for the
 * result. Such an attempt has not started and never will. It has no journal entry, unlike an
 * attempt whose outcome is still being decided.
 */
export async function releaseOrphan(deps: OrphansDeps, task: LiveTask): Promise<void> {
  const { options, ports, decisions, runs } = deps;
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
  await decideAfterClaim(deps, task, { command: { kind: "release", n, at } });
}
