import type { TaskCause } from "../causes.ts";
import { formatDuration } from "../duration.ts";
import type { Outcome } from "../register/value.ts";
import { dataUseText } from "../spec/data-use.ts";
import { countCodes, decodeCodes, failureCodes, itemCodes } from "../spec/pack.ts";
import { type Progress, stepCodes } from "../spec/progress.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { GroupCounts, GroupView } from "../task/group-view.ts";
import { countEnds, isBad, isUnfinished } from "./advance.ts";
import { describeAnswer } from "./approval.ts";
import type { StateOf } from "./member-state.ts";
import type { Plan } from "./plan.ts";

const none = { succeeded: 0, failed: 0, cancelled: 0, skipped: 0, running: 0, waiting: 0 };

/** Includes the ends that this node has seen and the group has yet to count. */
export function groupView(spec: TaskSpec, isOver: boolean, seen: StateOf): GroupView {
  const { array, workflow } = spec;
  const stateOf = statesIn(spec, isOver, seen);
  const progress = spec.progress && countEnds(spec.progress, stateOf);
  const total = array?.total ?? workflow?.steps ?? 0;
  const unstarted = { total, ...none, [isOver ? "skipped" : "waiting"]: total };
  const counts =
    progress && (array ? arrayCounts(progress, 0, stateOf) : stepCounts(progress, stateOf));
  const columns = Object.values(progress?.tallies ?? {}).flatMap((tally) => tally.columns ?? []);
  return {
    kind: array === undefined ? "workflow" : "array",
    ...(counts ?? unstarted),
    ...limitsView(spec),
    ...(columns.length > 0 && { columns: [...new Set(columns)] }),
    ...dataView(spec),
    gang: gangView(spec),
  };
}

function limitsView({ array }: TaskSpec) {
  const { maxParallel = null, maxFailures = null, pack, batch, itemCount = 0 } = array ?? {};
  return {
    maxParallel,
    maxFailures,
    ...(pack !== undefined && { pack }),
    ...(batch !== undefined && { batch: { size: batch, items: itemCount } }),
  };
}

function dataView({ workflow }: TaskSpec): Pick<GroupView, "data"> {
  return workflow?.data ? { data: [...new Set(workflow.data.map(dataUseText))] } : {};
}

function gangView({ array, progress }: TaskSpec): GroupView["gang"] {
  if (array?.isGang !== true) return null;
  const { number = 0, go = [] } = progress?.gang ?? {};
  return { tries: number, hosts: go.map(({ host }) => host) };
}

/** A claimed member waits until its gang starts, and is lost if the gang has ended without it. */
function statesIn({ progress }: TaskSpec, isOver: boolean, seen: StateOf): StateOf {
  if (progress?.gang === undefined) return seen;
  const { go } = progress.gang;
  return (member) => {
    const state = seen(member);
    if (state.kind !== "running") return state;
    if (go === undefined) return { ...state, kind: "waiting" };
    return isOver ? { kind: "failed" } : state;
  };
}

/** Undefined if the step is no array, or has not started. */
export function arrayCounts(
  { steps, tallies, active }: Progress,
  step: number,
  stateOf: StateOf,
): GroupCounts | undefined {
  const tally = tallies[step];
  if (tally === undefined) return undefined;
  const { total } = tally;
  let { succeeded, failed, cancelled } = tally;
  let running = 0;
  for (const state of active.filter((each) => each[2] === step).map(stateOf)) {
    if (state.kind !== "running") continue;
    const { live } = state;
    if (live === undefined || live.running !== undefined) running += 1;
    if (live === undefined) continue;
    const codes = decodeCodes(live.items);
    succeeded += countCodes(codes, itemCodes.succeeded);
    failed += countCodes(codes, ...failureCodes);
    cancelled += countCodes(codes, itemCodes.cancelled);
  }
  const left = total - succeeded - failed - cancelled - running;
  const waiting = isUnfinished(steps[step]) ? left - (tally.skipped ?? 0) : 0;
  return { total, succeeded, failed, cancelled, skipped: left - waiting, running, waiting };
}

/**
 * The failed steps, with each array's failed members in place of its step. Steps that have ended
 * with `allow_failure` are left out.
 */
export function failedMembers(spec: TaskSpec, isOver: boolean, seen: StateOf): number {
  if (spec.progress === undefined) return 0;
  const stateOf = statesIn(spec, isOver, seen);
  const progress = countEnds(spec.progress, stateOf);
  let failed = 0;
  for (const [step, code] of progress.steps.split("").entries()) {
    if (code === stepCodes.excused) continue;
    const members = arrayCounts(progress, step, stateOf)?.failed ?? 0;
    failed += Math.max(members, code === stepCodes.failed ? 1 : 0);
  }
  return failed;
}

const countedAs: Readonly<Record<string, keyof typeof none>> = {
  [stepCodes.succeeded]: "succeeded",
  [stepCodes.failed]: "failed",
  [stepCodes.excused]: "failed",
  [stepCodes.cancelled]: "cancelled",
  [stepCodes.stranded]: "skipped",
  [stepCodes.unneeded]: "skipped",
};

function stepCounts({ steps, active }: Progress, stateOf: StateOf): GroupCounts {
  const running = active.filter((member) => stateOf(member).kind === "running");
  const busy = new Set(running.map(([, , step]) => step));
  const counts = { total: steps.length, ...none };
  for (const [step, code] of steps.split("").entries()) {
    counts[countedAs[code] ?? (busy.has(step) ? "running" : "waiting")] += 1;
  }
  return counts;
}

/** Such as "143 succeeded, 2 failed, 6 running". */
export function describeCounts(counts: GroupCounts): string {
  const names = Object.keys(none) as readonly (keyof typeof none)[];
  const parts = names.filter((name) => counts[name] > 0).map((name) => `${counts[name]} ${name}`);
  return parts.length === 0 ? "no items" : parts.join(", ");
}

const stepsNamedMax = 3;

/** The outcome of a group whose steps have all ended. */
export function groupOutcome(spec: TaskSpec, plan: Plan, at: number): Outcome {
  const { progress, cancelledIn } = spec;
  const codes = progress?.steps.split("") ?? [];
  const summary = describeCounts(groupView(spec, true, () => ({ kind: "failed" })));
  if (!codes.some(isBad)) {
    const excused = plan.flatMap(({ name }, step) =>
      codes[step] === stepCodes.excused ? name : [],
    );
    const note = excused.length === 0 ? "" : `${listed(excused)} failed under allow_failure: `;
    return { kind: "success", at, reason: note + summary };
  }
  if (cancelledIn === progress?.round || progress?.teardown === "cancelled")
    return { kind: "stopped", at, reason: summary };
  if (progress?.teardown === "timeout") {
    const limit = formatDuration(spec.workflow?.timeoutMs ?? 0);
    return { kind: "timedout", at, reason: `it exceeded its run_timeout of ${limit}: ${summary}` };
  }
  const why = spec.array === undefined ? whyFailed(progress, plan) : whyStopped(plan, progress);
  const reason = why === undefined ? summary : `${why}: ${summary}`;
  return { kind: "error", at, reason, cause: failureCause(progress) };
}

function failureCause(progress: Progress | undefined): TaskCause {
  return progress?.gang?.stop?.cause ?? "members-failed";
}

/**
 * An ended group's reason without the counts at its end. Empty if it has nothing else. The outcomes
 * of every release store both in one text, so that form is fixed.
 */
export function withoutCounts(reason: string | null, counts: GroupCounts): string {
  const end = `: ${describeCounts(counts)}`;
  if (reason === null || `: ${reason}` === end) return "";
  return reason.endsWith(end) ? reason.slice(0, -end.length) : reason;
}

/** Why an array did not launch all of its members. */
function whyStopped([step]: Plan, progress: Progress | undefined): string | undefined {
  const tally = progress?.tallies[0];
  const isEarly =
    step &&
    tally &&
    tally.failed >= (step.maxFailures ?? Infinity) &&
    tally.succeeded + tally.failed < tally.total;
  return isEarly ? "stopped at its limit of failures" : progress?.problems?.[0];
}

/** The steps that failed or were cancelled, without those that may fail. */
export function failedSteps(progress: Progress | undefined, plan: Plan): readonly string[] {
  const codes = progress?.steps ?? "";
  return plan.flatMap(({ name }, step) =>
    codes[step] === stepCodes.failed || codes[step] === stepCodes.cancelled ? name : [],
  );
}

function whyFailed(progress: Progress | undefined, plan: Plan): string {
  const names = failedSteps(progress, plan);
  const answer = progress?.approvals?.[plan.findIndex(({ name }) => name === names[0])]?.answer;
  const isRejected = names.length === 1 && answer?.isApproved === false;
  return `${listed(names)} ${isRejected ? `was ${describeAnswer(answer)}` : "did not succeed"}`;
}

function listed(names: readonly string[]): string {
  const more = names.length > stepsNamedMax ? ` and ${names.length - stepsNamedMax} more` : "";
  return names.slice(0, stepsNamedMax).join(", ") + more;
}
