import { undefinedIf } from "../../../core/errors.ts";
import { pipelinesFeature } from "../../../core/features.ts";
import { retryViews } from "../../../core/group/rounds.ts";
import type { StepRetryView } from "../../../core/group/view.ts";
import { type TaskRecord, withSpec } from "../../../core/record/record.ts";
import { isGang } from "../../../core/spec/kinds.ts";
import type { Progress } from "../../../core/spec/progress.ts";
import { requiring, type TaskSpec } from "../../../core/spec/spec.ts";
import type { InputsDeps } from "../inputs.ts";
import { stepChanges } from "../step-changes.ts";
import { knownProgress, type KnownProgressDeps } from "./known-progress.ts";
import { plannedRound, withProgress } from "./renumbering.ts";

export type ContinuationDeps = InputsDeps & KnownProgressDeps;

interface Continuation {
  readonly spec: TaskSpec;
  readonly from?: readonly string[];
  readonly round: number;
}

/**
 * The progress with which a new group continues `last`, and counts its members as its own.
 * @throws the errors of `stepChanges`
 */
export async function continuing(
  deps: ContinuationDeps,
  last: TaskRecord,
  before: Progress,
  { round, ...next }: Continuation,
): Promise<{ readonly progress: Progress; readonly steps: readonly StepRetryView[] }> {
  const [lastPlan, plan] = [await deps.plans.of(last.decided.spec), await deps.plans.of(next.spec)];
  const isGivenUp = last.forced || last.decided.value.phase !== "CLOSED";
  const known = isGivenUp
    ? knownProgress(deps, last, before, { plan: lastPlan, isGivenUp })
    : before;
  const group = withSpec(last, { ...last.decided.spec, progress: known });
  const changes = await stepChanges(deps, group, known, { ...next, isForced: isGivenUp });
  // `rm` accepts a group without members, and `missingMembers` would take that for lost work.
  const isEmpty = isGivenUp && deps.replica.rows.membersOf(last.id).length === 0;
  const earlier = [...(known.earlier ?? []), ...(isEmpty ? [] : [last.id])];
  const own = { earlier, startedAt: deps.ports.clock.now() };
  return {
    progress: await plannedRound(deps, last, { ...known, ...own }, changes, round),
    steps: retryViews(known, lastPlan, plan, changes),
  };
}

/**
 * Makes the copy of a group that is given up keep what has succeeded. Other copies are unchanged.
 * @throws NODE_AWAY if only an unreachable node may have the old plan
 */
export async function withKeptWork(
  deps: ContinuationDeps,
  original: TaskRecord,
  copy: TaskSpec,
  from: readonly string[],
): Promise<{ readonly spec: TaskSpec; readonly steps: readonly StepRetryView[] }> {
  const { spec, value } = original.decided;
  const whole = { spec: copy, steps: [] };
  if (!spec.progress || original.imported || isGang(spec)) return whole;
  // Without the old plan, nothing tells which steps are the same.
  if ((await deps.plans.of(spec).catch(undefinedIf("FILES_GONE"))) === undefined) return whole;
  const next = { spec: copy, from, round: value.n + 1 };
  const { progress, steps } = await continuing(deps, original, spec.progress, next);
  return { spec: requiring(withProgress(copy, progress), pipelinesFeature), steps };
}
