import { keeperDriverName } from "../../core/driver/names.ts";
import { BlanketError } from "../../core/errors.ts";
import { pipelinesFeature } from "../../core/features.ts";
import { inlineItems } from "../../core/group/inline-items.ts";
import { mayBeTable } from "../../core/group/item-file.ts";
import { accepted } from "../../core/group/member-records.ts";
import { type PlanStep, variablePrefix } from "../../core/group/plan.ts";
import { ownRule, ruleOf, withPool } from "../../core/pool/membership.ts";
import { mergeResources } from "../../core/resources/resources.ts";
import { mergeData } from "../../core/spec/data-use.ts";
import type { PoolRule } from "../../core/spec/pool-rule.ts";
import {
  isSensor,
  requiring,
  type RetryPolicy,
  type TaskSpec,
  withOptionsApplied,
} from "../../core/spec/spec.ts";
import type { CheckContext, PlainSubmission } from "../../core/spec/submission.ts";
import {
  changeUserFields,
  featuresOfFields,
  notForSensors,
  pickUserFields,
  type UserFields,
  withoutGroupFields,
} from "../../core/spec/user-fields.ts";
import {
  type Environment,
  mergedEnvironment,
  environmentError,
  secretsAsText,
} from "../../core/task-type/environment.ts";
import { placeholdersIn } from "../../core/task-type/step-controls.ts";
import type { Step, StepOverrides, TaskType } from "../../core/task-type/task-type.ts";

/** A submission of a workflow, and its spec before it has a plan. */
export interface Run {
  readonly type: TaskType;
  readonly submission: PlainSubmission;
  readonly spec: TaskSpec;
  readonly context: CheckContext;
}

/** A step, and what the rest of its workflow says about it. */
export interface StepInRun {
  readonly step: Step;
  /** The type that it runs, if it names one. */
  readonly target: TaskType | undefined;
  /** The arrays that it follows, nearest first. */
  readonly follows: readonly Step[];
  readonly reads: readonly Step[];
  readonly reliesOn: readonly Step[];
}

export type CheckStep = (submission: PlainSubmission, context: CheckContext) => Promise<TaskSpec>;

/** The variables that every member of an array gets. */
export const itemVariables: readonly string[] = ["BLANKET_ITEM", "BLANKET_INDEX"];

/** Checks the step's first member as if it were submitted now. */
export async function planStep(
  run: Run,
  inRun: StepInRun,
  check: CheckStep,
): Promise<Pick<PlanStep, "spec" | "declared">> {
  const { work, creates, name, uses } = inRun.step;
  const { secrets } = run.context;
  const problems = secrets ? secretsAsText("it", variablesInKeys(inRun.step), secrets) : [];
  if (problems.length > 0) throw environmentError(problems);
  const context = contextOfStep(run, inRun);
  const own = creates === undefined ? {} : { creates };
  if (work.kind === "type") {
    const retry = work.overrides.retry ?? run.context.retry;
    const inner = { ...context, ...(retry && { retry }) };
    const planned = await planTypeStep(run, inRun, work, (given) => check(given, inner));
    const spec = withOuterRetry(run, planned.spec, { ...inRun.target, ...work.overrides });
    return { ...planned, spec: { ...spec, ...own } };
  }
  // It reads the defaults of its variables from the type when it runs.
  const only = uses ? { declared: uses.variables } : {};
  const given = submissionOf(run, inRun, accepted(only, run.submission.environment), work.type);
  const checked = await check(given, { ...context, step: name });
  const spec = isSensor(work.type.retry)
    ? asSensor(checked, work.type.retry)
    : withOuterRetry(run, checked, work.type);
  return { ...only, spec: { ...spec, ...own, environment: {}, step: name } };
}

function contextOfStep(run: Run, inRun: StepInRun): CheckContext {
  const { deferred = [], within = [], runsAs, secrets, pins } = run.context;
  return {
    deferred: [...deferred, ...deferredIn(inRun)],
    within: [...within, run.type.name],
    ...(run.context.isSealed && { isSealed: true }),
    ...(run.context.stays && { stays: true }),
    ...(secrets && { secrets }),
    ...(runsAs !== undefined && { runsAs }),
    ...(pins && { pins }),
  };
}

/** The variables whose values the node reads for the step's keys. */
function variablesInKeys({ templates = {}, creates, approve, uses, items, onlyIf = {} }: Step) {
  const texts = [
    ...Object.values(templates),
    ...(uses?.files ?? []),
    creates,
    approve,
    items && "file" in items ? items.file : undefined,
    items && "files" in items ? items.files : undefined,
  ];
  return [...texts.flatMap((text) => placeholdersIn(text ?? "")), ...Object.keys(onlyIf)];
}

/** A step of a nested workflow that sets no attempts takes the `retry` of the step above. */
function withOuterRetry(
  { context: { retry } }: Run,
  spec: TaskSpec,
  own: Partial<Pick<TaskType, "retry" | "forbidsRetries">>,
): TaskSpec {
  if (retry === undefined || own.forbidsRetries || (own.retry?.attempts ?? 1) > 1) return spec;
  const features = retry.memoryPercent === undefined ? [] : [pipelinesFeature];
  return requiring(withOptionsApplied({ ...spec, retry }), ...features);
}

async function planTypeStep(
  run: Run,
  inRun: StepInRun,
  { name, overrides }: { readonly name: string; readonly overrides: StepOverrides },
  check: (submission: PlainSubmission) => Promise<TaskSpec>,
): Promise<Pick<PlanStep, "spec" | "declared">> {
  const { target, step } = inRun;
  const strict = variablesFor(step, target);
  const { environment, concurrency, image, tags } = overrides;
  const fields = pickUserFields({ ...overrides, outputs: [] });
  const defaults = accepted(strict, { ...mergedEnvironment(run.type, {}), ...environment });
  const known = Object.entries(defaults).filter(([each]) => step.templates?.[each] === undefined);
  const variables = {
    ...Object.fromEntries(known),
    ...accepted(strict, run.submission.environment),
  };
  const given = submissionOf(run, inRun, variables, { ...target, ...overrides });
  const resources = mergeResources(fields.resources, given.resources);
  // As for a step with its own command, a run with the driver `local` uses no containers.
  const container = image === undefined || given.driver === keeperDriverName ? {} : { image };
  const options = changeUserFields(fields, { outputs: null, image: null });
  const checked = await check({
    ...options,
    ...container,
    ...given,
    ...resources,
    ...mergeData(fields.data, given.data),
    type: name,
    tags,
  });
  const pooled = concurrency ? inStepPool(checked, concurrency, target) : checked;
  return { ...strict, spec: overridden({ ...pooled, environment: defaults }, overrides) };
}

function variablesFor({ uses }: Step, target: TaskType | undefined): Pick<PlanStep, "declared"> {
  if (!target?.isStrict) return uses ? { declared: uses.variables } : {};
  const names = target.variables.map(({ name }) => name);
  return { declared: names.filter((name) => uses?.variables.includes(name) ?? true) };
}

function overridden(checked: TaskSpec, overrides: StepOverrides): TaskSpec {
  const { retry = checked.retry, outputs, optionalOutputs = [] } = overrides;
  const optional = [...(checked.optionalOutputs ?? []), ...optionalOutputs];
  const spec = withOptionsApplied({
    ...checked,
    retry,
    outputs: [...new Set([...(checked.outputs ?? []), ...outputs])],
    ...(optional.length > 0 && { optionalOutputs: optional }),
  });
  const isGated = optional.length > 0 || retry.memoryPercent !== undefined;
  return requiring(spec, ...featuresOfFields(spec), ...(isGated ? [pipelinesFeature] : []));
}

/** @throws FIELD_INVALID if the step's table would replace the type's, or have no effect */
function inStepPool(spec: TaskSpec, concurrency: PoolRule, type: TaskType | undefined): TaskSpec {
  if (ownRule(spec) === undefined && spec.workflow === undefined) {
    const rule = ruleOf({ concurrency, variables: type?.variables ?? [] });
    return withPool(spec, rule, () => []);
  }
  const problem = spec.workflow ? "is a workflow" : "has its own [concurrency] table";
  const message = `${spec.type} ${problem}; remove concurrency from the step, and set it in the file of ${spec.type}.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "concurrency" });
}

/**
 * A sensor's retries are its tries, so the run's `retries` does not apply, and its timeout ends
 * them.
 */
function asSensor({ retries: _retries, ...spec }: TaskSpec, policy: RetryPolicy): TaskSpec {
  const { withinMs: own, ...retry } = policy;
  const withinMs = spec.timeoutMs ?? own;
  return { ...spec, retry: { ...retry, ...(withinMs ? { withinMs } : {}) } };
}

/** The options of a run that apply to each of its steps. */
export function optionsForSteps(submission: Partial<UserFields>): Partial<UserFields> {
  return withoutGroupFields(pickUserFields(submission));
}

/** A step that forbids retries takes no option that could start it again. */
function optionsTaken(
  { retry, forbidsRetries }: Partial<Pick<TaskType, "retry" | "forbidsRetries">>,
  ofRun: Partial<UserFields>,
): Partial<UserFields> {
  const options = retry && isSensor(retry) ? changeUserFields(ofRun, notForSensors) : ofRun;
  if (!forbidsRetries) return options;
  const { retries: _retries, onLost, preemptible, ...once } = options;
  return {
    ...once,
    ...(onLost !== undefined && onLost !== "rerun" && { onLost }),
    ...(preemptible === false && { preemptible }),
  };
}

function submissionOf(
  { type, submission }: Run,
  { step, follows }: StepInRun,
  environment: Environment,
  own: Partial<Pick<TaskType, "retry" | "forbidsRetries">>,
): PlainSubmission {
  return {
    ...optionsTaken(own, optionsForSteps(submission)),
    type: type.name,
    environment: { ...environment, ...firstVariables(follows.at(-1) ?? step) },
    tags: [],
    // The plan of a nested run must not change with files that the run does not get.
    files: submission.files.filter(({ path }) => !step.uses || path === submission.stdin),
    ...(step.gang !== undefined && { gang: step.gang }),
  };
}

function firstVariables({ items: source }: Step): Environment {
  const items = source?.kind === "matrix" ? inlineItems(source) : undefined;
  return items?.count ? items.at(0).variables : {};
}

function deferredIn({ step, follows, reads }: StepInRun): readonly string[] {
  const { items } = follows.at(-1) ?? step;
  // A table's columns are not known until it is read.
  const hasColumns = items !== undefined && "file" in items && mayBeTable(items.file);
  return [
    ...[...step.needs, ...reads.map(({ name }) => name)].map(variablePrefix),
    ...[step, ...follows].flatMap(({ itemName }) => itemName ?? []),
    ...Object.keys(step.templates ?? {}),
    ...(items ? itemVariables : []),
    ...(hasColumns ? [""] : []),
  ];
}
