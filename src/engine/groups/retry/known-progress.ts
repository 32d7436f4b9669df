import { countEnds, withCode } from "../../../core/group/advance.ts";
import type { MemberState } from "../../../core/group/member-state.ts";
import type { Plan } from "../../../core/group/plan.ts";
import { type TaskRecord, withSpec } from "../../../core/record/record.ts";
import { type Progress, stepCodes, type Tally } from "../../../core/spec/progress.ts";
import type { MemberStates } from "../../query/member-states.ts";
import type { Replica } from "../../replica/replica.ts";
import { successesOf, type StepOf } from "../member-rows.ts";
import { countSuccesses, knownPacks } from "../packs/rows.ts";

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
    const of = { group: counted, number, step };
    const tally = withKnownPacks(replica, of, tallies[number]);
    if (tally) tallies[number] = tally;
    const missing = tally?.packs
      ? tally.succeeded - countSuccesses(knownPacks(replica, of))
      : successesOf(replica, of).missing;
    if (missing <= 0) continue;
    if (tally)
      tallies[number] = {
        ...tally,
        succeeded: tally.succeeded - missing,
        failed: tally.failed + missing,
      };
    if (steps[number] === stepCodes.succeeded) steps = withCode(steps, number, stepCodes.failed);
  }
  return { ...progress, steps, tallies };
}

function withKnownPacks(replica: Replica, of: StepOf, tally: Tally | undefined): Tally | undefined {
  if (tally?.packs === undefined) return tally;
  const ended = Math.min(tally.packs.ended, knownPacks(replica, of).length);
  const before = knownPacks(replica, of, of.group.decided.spec.progress?.round);
  const earlier = Math.min(tally.packs.earlier, before.length);
  return { ...tally, packs: { ...tally.packs, ended, earlier } };
}
