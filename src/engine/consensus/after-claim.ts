import type { EnginePorts } from "../base/ports.ts";
import type { LiveTask } from "../replica/replica.ts";
import type { ChangeResult, ChangeRequest, Decisions } from "./decisions.ts";

interface AfterClaimDeps {
  readonly ports: EnginePorts;
  readonly decisions: Decisions;
}

/**
 * Decides a change that must follow a claim, such as the attempt's outcome.
 *
 * A claim that is attached to a Create is in the owner's record before it is decided. If the owner
 * died at that moment, the voters may still consider the task open, and they reject the change. In
 * that case this function decides the claim and then releases it. That is safe because an attempt
 * never starts before a quorum has accepted its claim.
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
