import { BlanketError } from "../../core/errors.ts";
import { openQuestions } from "../../core/group/approval.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { Editor } from "../tasks/edit.ts";
import type { InputsDeps } from "./inputs.ts";

export interface AnswerDeps extends InputsDeps {
  readonly memberStates: MemberStates;
  readonly decisions: Decisions;
  readonly editor: Editor;
}

interface Asked {
  readonly run: TaskRecord;
  readonly number: number;
  /** Such as `deploy`, or `region/2/deploy` in a nested run. */
  readonly path: string;
}

/**
 * Approves or rejects the step of a run that waits for an answer, and returns the run that has the
 * step. @throws TRANSITION_ILLEGAL unless exactly one step is meant
 */
export async function answerStep(
  deps: AnswerDeps,
  run: TaskRecord,
  {
    step,
    ...answer
  }: { readonly step?: string; readonly isApproved: boolean; readonly by: string },
): Promise<TaskRecord> {
  const task = deps.replica.live(run.id);
  // The message that asked for the answer may have come from a node that is ahead of this one.
  if (task !== undefined) await deps.decisions.decide(task, { command: { kind: "read" } });
  const all = await askedIn(deps, task?.working ?? run, "");
  const exact = all.filter(({ path }) => path === (step ?? path));
  const [only, other] =
    exact.length > 0 ? exact : all.filter(({ path }) => path.endsWith(`/${step}`));
  if (only !== undefined && other === undefined) {
    const at = Math.round(deps.members.time());
    return deps.editor.answer(only.run.id, only.number, { ...answer, at });
  }
  const steps = all.map(({ path }) => path);
  const message =
    all.length === 0
      ? `no step of ${run.id} waits for approval; see \`blanket show ${run.id.slice(0, 8)}\`.`
      : `name one of the steps that wait for approval: ${steps.slice(0, 20).join(", ")}.`;
  throw new BlanketError("TRANSITION_ILLEGAL", message, { id: run.id, steps });
}

async function askedIn(deps: AnswerDeps, run: TaskRecord, prefix: string): Promise<Asked[]> {
  const { spec, value } = run.decided;
  const { progress } = spec;
  if (spec.workflow === undefined || progress === undefined || value.phase !== "OPEN") return [];
  const plan = await deps.plans.of(spec);
  const all = openQuestions(spec).map(({ step }) => ({
    run,
    number: step,
    path: prefix + (plan[step]?.name ?? ""),
  }));
  for (const member of progress.active) {
    const nested = deps.replica.live(deps.memberStates.idOf(progress, member))?.working;
    const { step, index } = nested?.decided.spec.member ?? {};
    const place = [step, index].flatMap((part) => (part === undefined ? [] : `${part}/`)).join("");
    if (nested !== undefined) all.push(...(await askedIn(deps, nested, prefix + place)));
  }
  return all;
}
