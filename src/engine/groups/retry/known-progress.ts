import { countEnds, withCode } from "../../../core/group/advance.ts";
import type { MemberState } from "../../../core/group/member-state.ts";
import type { Plan } from "../../../core/group/plan.ts";
import { type Progress, stepCodes } from "../../../core/group/progress.ts";
import { type TaskRecord, withSpec } from "../../../core/task/record.ts";
import type { MemberStates } from "../../query/member-states.ts";
import type { Replica } from "../../replica/replica.ts";
import { successesOf } from "../member-rows.ts";

export interface KnownProgressDeps {
  readonly replica: Replica;
  readonly memberStates: MemberStates;
}

const failed: MemberState = { kind: "failed" };

/**
 * The progress of a group that has lost its voters, as far as this node's records bear it out. A
 * member whose record, or whose success, only the lost nodes had counts as failed, so that nothing
 * waits for it. With `isGivenUp`, so does every member that has not ended.
 */
export function knownProgress(
  { replica, memberStates }: KnownProgressDeps,
  group: TaskRecord,
  { outbox: _outbox, ...before }: Progress,
  { plan, isGivenUp }: { readonly plan: Plan; readonly isGivenUp: boolean },
): Progress {
  const stateOf = memberStates.snapshot(before);
  const progress = countEnds(before, (member) => {
    const state = stateOf(member);
    const isLost = isGivenUp ? "tries" in state : !memberStates.hasArrived(before, member);
    return isLost ? failed : state;
  });
  let { steps } = progress;
  const tallies = { ...progress.tallies };
  const counted = withSpec(group, { ...group.decided.spec, progress });
  for (const [number, step] of plan.entries()) {
    const { rows, missing } = successesOf(replica, { group: counted, number, step });
    const tally = tallies[number];
    if (missing <= 0) continue;
    if (tally)
      tallies[number] = { ...tally, succeeded: rows.length, failed: tally.failed + missing };
    if (steps[number] === stepCodes.succeeded) steps = withCode(steps, number, stepCodes.failed);
  }
  return { ...progress, steps, tallies };
}
