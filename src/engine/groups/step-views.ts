import { countEnds, isBad, isSkippedWith, isUnfinished } from "../../core/group/advance.ts";
import { describeAnswer, openQuestions } from "../../core/group/approval.ts";
import { arrayCounts, describeCounts } from "../../core/group/counts.ts";
import { stepVariables } from "../../core/group/member-records.ts";
import type { Plan, PlanStep } from "../../core/group/plan.ts";
import { runCancelled, type StepView } from "../../core/group/view.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { type Approval, type Progress, stepCodes } from "../../core/spec/progress.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { maskDerived } from "../../core/task-type/mask.ts";
import { describeCondition } from "../../core/task-type/step-controls.ts";
import type { GroupCounts } from "../../core/task/group-view.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Row } from "../replica/rows/row.ts";
import type { InputsDeps } from "./inputs.ts";
import { currentRows, type StepOf } from "./member-rows.ts";

export interface StepViewsDeps extends InputsDeps {
  readonly memberStates: MemberStates;
  readonly presenter: TaskPresenter;
}

type Status = Pick<StepView, "state" | "reason"> & Partial<StepView>;

const states: Readonly<Record<string, TaskState>> = {
  [stepCodes.succeeded]: "SUCCESS",
  [stepCodes.failed]: "ERROR",
  [stepCodes.excused]: "ERROR",
  [stepCodes.cancelled]: "STOPPED",
};

/** The steps of a workflow run. Empty for any other task. @throws NODE_AWAY, FILES_GONE */
export async function stepViews(
  deps: StepViewsDeps,
  group: TaskRecord,
): Promise<readonly StepView[]> {
  const { spec } = group.decided;
  if (spec.workflow === undefined || spec.array !== undefined) return [];
  const plan = await deps.plans.of(spec);
  const progress =
    spec.progress && countEnds(spec.progress, deps.memberStates.snapshot(spec.progress));
  const isOver = isFinal(deps.presenter.stateOf(group));
  const views: StepView[] = [];
  for (const [number, step] of plan.entries()) {
    const of = { group, number, step };
    const needs = step.sensor === undefined ? step.needs : [...step.needs, step.sensor];
    const status =
      (progress && (endedByRun(of, progress) ?? (await launched(deps, of, progress)))) ??
      unlaunched(of, needs, plan, progress, isOver);
    views.push({
      name: step.name,
      type: step.spec.type,
      needs: needs.map((need) => plan[need]?.name ?? ""),
      if: step.condition,
      isArray: step.items !== undefined,
      allowFailure: step.allowsFailure === true,
      approval: approvalView(progress?.approvals?.[number]),
      task: null,
      node: null,
      counts: null,
      launchedAt: null,
      startedAt: null,
      finishedAt: null,
      attempts: [],
      ...status,
    });
  }
  return views;
}

function approvalView(approval: Approval | undefined): StepView["approval"] {
  if (approval === undefined) return null;
  const { question, askedAt, answer } = approval;
  return {
    question,
    askedAt: rfc3339(askedAt),
    answer: answer ? (answer.isApproved ? "approved" : "rejected") : null,
    by: answer?.by ?? null,
    at: answer ? rfc3339(answer.at) : null,
  };
}

/** The end of a step that the run itself has ended. */
function endedByRun(
  { group, step, number }: StepOf,
  { problems, approvals }: Progress,
): Status | undefined {
  const [problem, answer] = [problems?.[number], approvals?.[number]?.answer];
  if (answer?.isApproved === false) return { state: "STOPPED", reason: describeAnswer(answer) };
  if (problem === undefined) return undefined;
  const { text } = maskDerived(stepVariables(group.decided.spec, step), true);
  return { state: "ERROR", reason: text(problem) };
}

async function launched(
  deps: StepViewsDeps,
  of: StepOf,
  progress: Progress,
): Promise<Status | undefined> {
  const { replica, presenter, memberStates } = deps;
  const code = progress.steps[of.number] ?? stepCodes.pending;
  if (!hasMembers(progress, of.number, code)) return undefined;
  const rows = currentRows(replica, of);
  const record = rows[0] && (await replica.fetch(rows[0].id));
  const first = record && presenter.show(record);
  const counts = arrayCounts(progress, of.number, memberStates.forViews(progress));
  const launchedAt = first?.createdAt ?? null;
  if (counts === undefined) {
    if (!first) return { state: states[code] ?? "WAITING", reason: null };
    const { id: task, state, reason, node, startedAt, finishedAt } = first;
    const attempts = first.attempts.map((each) => ({
      startedAt: each.startedAt,
      finishedAt: each.finishedAt,
    }));
    return { task, state, reason, node, launchedAt, startedAt, finishedAt, attempts };
  }
  return { ...arrayStatus(code, counts, rows), launchedAt, startedAt: first?.startedAt ?? null };
}

/** An array that follows another is stranded if some of its members are. */
function hasMembers({ tallies }: Progress, step: number, code: string): boolean {
  if (code === stepCodes.stranded) return tallies[step]?.skipped !== undefined;
  return code === stepCodes.running || states[code] !== undefined;
}

function arrayStatus(code: string, counts: GroupCounts, rows: readonly Row[]): Status {
  const unfinished = counts.waiting < counts.total ? "RUNNING" : "WAITING";
  const state = states[code] ?? (code === stepCodes.stranded ? "SKIPPED" : unfinished);
  const endedAt = isFinal(state)
    ? rows.reduce((last, row) => Math.max(last, row.finishedAt), 0)
    : 0;
  const finishedAt = endedAt === 0 ? null : rfc3339(endedAt);
  const isPartial = state === "SKIPPED" && counts.succeeded > 0;
  const prefix = isPartial ? "skipped only in part: " : "";
  return { state, counts, reason: prefix + describeCounts(counts), finishedAt };
}

function unlaunched(
  { number, step, group }: StepOf,
  needs: readonly number[],
  plan: Plan,
  progress: Progress | undefined,
  isOver: boolean,
): Status {
  const codeOf = (each: number): string => progress?.steps[each] ?? stepCodes.pending;
  const those = (matches: (code: string, need: number) => boolean): string =>
    needs
      .flatMap((need) => (matches(codeOf(need), need) ? (plan[need]?.name ?? "") : []))
      .join(", ");
  if (codeOf(number) === stepCodes.unneeded) return skipped(whyUnneeded(step, those));
  if (codeOf(number) === stepCodes.stranded)
    return skipped(whyStopped(group.decided.spec) ?? `${those(isBad)} did not succeed`);
  if (isOver) return skipped("the run ended before this step");
  const asked = openQuestions(group.decided.spec).find((open) => open.step === number);
  if (asked) return { state: "BLOCKED", reason: `waiting for approval: ${asked.question}` };
  const awaited = those(isUnfinished);
  return awaited === ""
    ? { state: "WAITING", reason: null }
    : { state: "BLOCKED", reason: `waiting for ${awaited}` };
}

function whyUnneeded(
  step: PlanStep,
  those: (matches: (code: string, need: number) => boolean) => string,
): string {
  if (step.condition === "failure" && those(isBad) === "") return "no step that it needs failed";
  const absent = those((code, need) => code === stepCodes.unneeded && isSkippedWith(step, need));
  const isOwn = step.onlyIf !== undefined && (absent === "" || absent === `${step.name}.wait`);
  return isOwn ? `it runs only if ${describeCondition(step)}` : `${absent} did not run`;
}

function whyStopped({ cancelledIn, progress }: TaskSpec): string | undefined {
  if (cancelledIn === progress?.round || progress?.teardown === "cancelled") return runCancelled;
  return progress?.teardown && "the run exceeded its run_timeout";
}

function skipped(reason: string): Status {
  return { state: "SKIPPED", reason };
}
