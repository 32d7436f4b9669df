import { countEnds, isBad, isUnfinished } from "../../core/group/advance.ts";
import { arrayCounts, describeCounts } from "../../core/group/counts.ts";
import type { Plan } from "../../core/group/plan.ts";
import { type Progress, stepCodes } from "../../core/group/progress.ts";
import type { GroupCounts, StepView } from "../../core/group/view.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { TaskRecord } from "../../core/task/record.ts";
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
      (progress && (await launched(deps, of, progress))) ??
      unlaunched(of, needs, plan, progress, isOver);
    views.push({
      name: step.name,
      type: step.spec.type,
      needs: needs.map((need) => plan[need]?.name ?? ""),
      if: step.condition,
      isArray: step.items !== undefined,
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

async function launched(
  deps: StepViewsDeps,
  of: StepOf,
  progress: Progress,
): Promise<Status | undefined> {
  const { replica, presenter, memberStates } = deps;
  const code = progress.steps[of.number] ?? stepCodes.pending;
  const problem = progress.problems?.[of.number];
  if (problem !== undefined) return { state: "ERROR", reason: problem };
  if (code !== stepCodes.running && states[code] === undefined) return undefined;
  const rows = currentRows(replica, of);
  const record = rows[0] && (await replica.fetch(rows[0].id));
  const first = record && presenter.show(record);
  const counts = arrayCounts(progress, of.number, memberStates.snapshot(progress));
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

function arrayStatus(code: string, counts: GroupCounts, rows: readonly Row[]): Status {
  const state = states[code] ?? (counts.waiting < counts.total ? "RUNNING" : "WAITING");
  const endedAt = isFinal(state)
    ? rows.reduce((last, row) => Math.max(last, row.finishedAt), 0)
    : 0;
  const finishedAt = endedAt === 0 ? null : rfc3339(endedAt);
  return { state, counts, reason: describeCounts(counts), finishedAt };
}

function unlaunched(
  { number, step, group }: StepOf,
  needs: readonly number[],
  plan: Plan,
  progress: Progress | undefined,
  isOver: boolean,
): Status {
  const codeOf = (each: number): string => progress?.steps[each] ?? stepCodes.pending;
  const those = (matches: (code: string) => boolean): string =>
    needs.flatMap((need) => (matches(codeOf(need)) ? (plan[need]?.name ?? "") : [])).join(", ");
  if (codeOf(number) === stepCodes.unneeded) {
    return skipped(
      step.condition === "failure"
        ? "no step that it needs failed"
        : `${those((code) => code === stepCodes.unneeded)} did not run`,
    );
  }
  if (codeOf(number) === stepCodes.stranded) {
    const isCancelled = group.decided.spec.cancelledIn === progress?.round;
    return skipped(isCancelled ? "the run was cancelled" : `${those(isBad)} did not succeed`);
  }
  if (isOver) return skipped("the run ended before this step");
  const awaited = those(isUnfinished);
  return awaited === ""
    ? { state: "WAITING", reason: null }
    : { state: "BLOCKED", reason: `waiting for ${awaited}` };
}

function skipped(reason: string): Status {
  return { state: "SKIPPED", reason };
}
