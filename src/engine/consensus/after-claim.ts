import type { EnginePorts } from "../base/ports.ts";
import type { LiveTask } from "../replica/replica.ts";
import type { ChangeResult, ChangeRequest, Decisions } from "./decisions.ts";

interface AfterClaimDeps {
  readonly ports: EnginePorts;
  readonly decisions: Decisions;
}

/**
 * Has it decided what follows a claim. One that rode on the Create stands in its owner's record
 * from the first moment, and an owner that died then may be the only one that ever heard of it: its
 * voters agree that the task is open, and whatever follows the claim is refused. Then the claim is
 * decided after all, and given back: nothing is started before a majority has voted for it.
 */
export async function decideAfterClaim(
  { decisions, ports }: AfterClaimDeps,
  task: LiveTask,
  change: ChangeRequest,
): Promise<ChangeResult> {
  const result = await decisions.decide(task, change);
  if (result.kind !== "decided" || result.applied) return result;
  const { value } = result.record.decided;
  if (value.phase !== "CLAIMED") return result;
  const { owner, rev, n } = value;
  const claim = await decisions.decide(task, { command: { kind: "claim", by: owner, rev } });
  if (claim.kind !== "decided" || !claim.applied) return claim;
  const { more = [] } = change;
  const at = ports.clock.now();
  return decisions.decide(task, { command: { kind: "release", n, at }, more });
}
