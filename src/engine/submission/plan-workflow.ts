import { allUsesOf, withPins } from "../../core/data/pins.ts";
import { BlanketError } from "../../core/errors.ts";
import { pipelinesFeature, preciseRetriesFeature } from "../../core/features.ts";
import {
  assertBatchesHideNothing,
  batchConflict,
  batchMistake,
  refuseBatch,
  variablesRead,
} from "../../core/group/batch/refusals.ts";
import { inlineItems } from "../../core/group/inline-items.ts";
import { nestingProblem } from "../../core/group/nesting.ts";
import type { Plan, PlanStep } from "../../core/group/plan.ts";
import { stepsAbove } from "../../core/group/step-order.ts";
import { amongAbove, assignedIn, createStepFinder, textOf } from "../../core/group/step-text.ts";
import { assertPackable } from "../../core/pack/refusals.ts";
import { featuresOfItems } from "../../core/spec/array.ts";
import { type DataUse, dataUseText } from "../../core/spec/data-use.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { isPlanFile, planPath, assertNoGroupFile } from "../../core/spec/group-files.ts";
import { requiring, type TaskSpec } from "../../core/spec/spec.ts";
import { mergedEnvironment } from "../../core/task-type/environment.ts";
import type { Step, TaskType } from "../../core/task-type/task-type.ts";
import { storeText } from "../files/blob-text.ts";
import { type DataItemsDeps, listDataItems } from "./data-items.ts";
import { pinPlan, type PinPlanDeps, pinsFor } from "./pin-plan.ts";
import { type CheckStep, planStep, type Run, type StepInRun } from "./plan-step.ts";
import { inStep } from "./plan-uses.ts";

/**
 * Checks every step as if it were submitted now, and stores the result as the run's plan.
 * @throws the errors of `check`, naming the step
 */
export async function planWorkflow(
  deps: PinPlanDeps & DataItemsDeps,
  run: Run,
  check: CheckStep,
): Promise<TaskSpec> {
  const { type, spec } = run;
  assertPlannable(run);
  const pins = await pinsFor(deps, type);
  const steps = stepsInRun(
    run,
    (name) => (pins.get(name)?.entry ?? deps.ports.types.lookup(name))?.type,
  );
  const numbers = new Map(steps.map(({ step }, number) => [step.name, number]));
  const checked: (readonly [StepInRun, PlanStep])[] = [];
  const nested = new Map<string, FileReference>();
  let dataPins = run.context.pins ?? [];
  for (const inRun of steps) {
    const context = { ...run.context, pins: dataPins };
    const { planned, lists } = await planWithItems(deps, { ...run, context }, inRun, check).catch(
      (error: unknown) => {
        throw inStep(error, type, inRun.step);
      },
    );
    dataPins = withPins(dataPins, allUsesOf(planned.spec));
    for (const file of [...planned.spec.files.filter(isPlanFile), ...lists])
      nested.set(file.path, file);
    const links = linksOf(inRun.step, numbers);
    checked.push([inRun, { ...links, ...planned, spec: { ...planned.spec, files: [] } }]);
  }
  const { plan, kept, workflow } = await pinPlan(deps, run, pins, checked);
  assertPackable(plan);
  const { sha256, sizeBytes } = await storeText(deps.ports, JSON.stringify(plan));
  for (const file of [...kept, { path: planPath(sha256), sha256, sizeBytes }])
    nested.set(file.path, file);
  assertNoGroupFile(spec.files.map(({ path }) => path));
  const files = [...spec.files, ...nested.values()];
  return requiring(
    {
      ...spec,
      files,
      workflow: { plan: sha256, steps: plan.length, ...workflow, ...dataOf(plan) },
    },
    ...featuresOf(plan),
    ...plan.flatMap(featuresOfItems),
    ...(plan.some(({ condition }) => condition === "no_failure") ? [preciseRetriesFeature] : []),
    pipelinesFeature,
  );
}

/** Like `planStep`, with what its items need. `lists` are files that the run must keep for them. */
async function planWithItems(
  deps: PinPlanDeps & DataItemsDeps,
  run: Run,
  inRun: StepInRun,
  check: CheckStep,
) {
  const checked = await planStep(run, inRun, check);
  const planned = { ...checked, ...checkedBatch(inRun, checked.spec) };
  const { items } = inRun.step;
  if (items?.kind !== "data") return { planned, lists: [] };
  const listed = await listDataItems(deps, items.files, planned.spec);
  const list = { path: planPath(listed.blob.sha256), ...listed.blob };
  return { planned: { ...planned, items: listed.items }, lists: [list] };
}

/** A step that follows a batched one gets batches too. @throws FIELD_INVALID */
function checkedBatch(
  { step, target, follows }: StepInRun,
  spec: TaskSpec,
): Pick<PlanStep, "variablesRead"> {
  if ((follows.at(-1) ?? step).batch === undefined) return {};
  refuseBatch(batchConflict(step, spec));
  const { items } = step;
  if (items?.kind === "list" || items?.kind === "matrix")
    assertBatchesHideNothing(inlineItems(items));
  const type = step.work.kind === "inline" ? step.work.type : target;
  if (type === undefined) return {};
  const texts = [step.creates ?? "", ...Object.values(step.templates ?? {})];
  refuseBatch(batchMistake(type, spec.environment, texts));
  return { variablesRead: variablesRead(type, spec.environment, texts) };
}

function featuresOf(plan: Plan): readonly string[] {
  return [...new Set(["groups", ...plan.flatMap(({ spec }) => spec.requires ?? [])])];
}

function dataOf(plan: Plan): { readonly data?: readonly DataUse[] } {
  const uses = plan.flatMap(({ spec }) => allUsesOf(spec));
  const data = [
    ...new Map(uses.map((use) => [`${dataUseText(use)} ${use.chosenBy}`, use])).values(),
  ];
  return data.length === 0 ? {} : { data };
}

function assertPlannable({ type, submission, context: { within = [] } }: Run): void {
  const problem = nestingProblem([...within, type.name]);
  if (problem !== undefined)
    throw new BlanketError("TYPE_INVALID", `${problem}.`, { type: type.name });
  if ((submission.outputs ?? []).length > 0) {
    const message = `${type.name} is a workflow, so it has no files of its own; declare outputs in its steps.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "outputs" });
  }
}

function stepsInRun(
  { type, submission }: Run,
  typeOf: (name: string) => TaskType | undefined,
): readonly StepInRun[] {
  const { steps = [] } = type;
  const byName = new Map(steps.map((step) => [step.name, step]));
  const findNamed = createStepFinder(steps);
  const followed = ({ items }: Step) =>
    items?.kind === "follow" ? [byName.get(items.step) ?? []].flat() : [];
  return steps.map((step) => {
    const target = step.work.kind === "type" ? typeOf(step.work.name) : undefined;
    const text = textOf(step, target);
    const reads = amongAbove(step, findNamed(text), byName);
    const own = step.work.kind === "inline" ? step.work.type : (target ?? type);
    const set = mergedEnvironment(own, mergedEnvironment(type, submission.environment));
    const unset = findNamed(text, [...Object.keys(set), ...own.secrets, ...assignedIn(text)]);
    const reliesOn = reads.filter((other) => other.creates !== undefined && unset.includes(other));
    return { step, target, reads, reliesOn, follows: [...stepsAbove(step, followed)] };
  });
}

function linksOf(step: Step, numbers: ReadonlyMap<string, number>): Omit<PlanStep, "spec"> {
  const { name, condition, sensor, items, maxParallel, maxFailures, pack, batch } = step;
  const numberOf = (other: string): number => numbers.get(other) ?? 0;
  return {
    name,
    condition,
    needs: step.needs.map(numberOf),
    ...(sensor !== undefined && { sensor: numberOf(sensor) }),
    ...(items && { items: "step" in items ? { ...items, step: numberOf(items.step) } : items }),
    ...(maxParallel !== undefined && { maxParallel }),
    ...(maxFailures !== undefined && { maxFailures }),
    ...(pack !== undefined && { pack }),
    ...(batch !== undefined && { batch }),
  };
}
