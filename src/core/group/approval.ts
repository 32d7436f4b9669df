// Steps that wait for a person. @see docs/workflows.md#approvals

import { BlanketError } from "../errors.ts";
import type { TaskRecord } from "../record/record.ts";
import { type Approval, type Progress, stepCodes } from "../spec/progress.ts";
import type { TaskSpec } from "../spec/spec.ts";

/** The questions of a run that wait for an answer, with the numbers of their steps. */
export function openQuestions({ progress }: TaskSpec): readonly (Approval & { step: number })[] {
  return Object.entries(progress?.approvals ?? {}).flatMap(([step, approval]) =>
    approval.answer === undefined && progress?.steps[Number(step)] === stepCodes.pending
      ? { ...approval, step: Number(step) }
      : [],
  );
}

export function withApproval(progress: Progress, step: number, approval: Approval): Progress {
  return { ...progress, approvals: { ...progress.approvals, [step]: approval } };
}

/** The run's spec with the answer to a step's question. @throws TRANSITION_ILLEGAL */
export function answered(
  { id, decided: { spec } }: TaskRecord,
  step: number,
  answer: NonNullable<Approval["answer"]>,
): TaskSpec {
  const asked = spec.progress?.approvals?.[step];
  if (spec.progress && asked && openQuestions(spec).some((open) => open.step === step))
    return { ...spec, progress: withApproval(spec.progress, step, { ...asked, answer }) };
  const why = asked?.answer ? `it was ${describeAnswer(asked.answer)}` : "it waits for none";
  throw new BlanketError("TRANSITION_ILLEGAL", `the step cannot get an answer: ${why}.`, { id });
}

export function describeAnswer({ isApproved, by }: NonNullable<Approval["answer"]>): string {
  return `${isApproved ? "approved" : "rejected"} by ${by}`;
}

export function describeQuestions(spec: TaskSpec): string {
  return openQuestions(spec)
    .map(({ question }) => question)
    .join(" ");
}
