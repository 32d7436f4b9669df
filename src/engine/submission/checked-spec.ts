import type { Person } from "../../core/access/owner.ts";
import { checkedAs } from "../../core/access/person.ts";
import { withPins } from "../../core/data/pins.ts";
import { pickTaskDriver } from "../../core/driver/choice.ts";
import { BlanketError } from "../../core/errors.ts";
import { untimedFeature } from "../../core/features.ts";
import { asGang } from "../../core/gang/gang.ts";
import { mergeResources } from "../../core/resources/resources.ts";
import { mergeData } from "../../core/spec/data-use.ts";
import { sealedEnvironmentOf, secretNamesOf } from "../../core/spec/file-reference.ts";
import { isPlanFile } from "../../core/spec/group-files.ts";
import { type TaskSpec, withOptionsApplied } from "../../core/spec/spec.ts";
import type { CheckContext, PlainSubmission } from "../../core/spec/submission.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { mergeLabels, pickUserFields } from "../../core/spec/user-fields.ts";
import { typeOfStep } from "../../core/task-type/run-variables.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";
import { withSealedEnvironment } from "../../core/task/sealed-environment.ts";
import { staying } from "../../core/task/stay.ts";
import { fetchFiles } from "../files/file-lists.ts";
import { callNode, nodeAway } from "../membership/call-node.ts";
import { someMemberLacks } from "../membership/feature-gate.ts";
import { assertDriverRunsGangs, assertDriverSpelled } from "../membership/known-drivers.ts";
import { assertResourcesKnown } from "../membership/known-resources.ts";
import { type CheckFileDeps, specOfFile } from "./check-file.ts";
import { assertGpuOptionsFit } from "./check-gpus.ts";
import { checkingOnce } from "./check-once.ts";
import type { DataItemsDeps } from "./data-items.ts";
import { nodeWithType } from "./pin-plan.ts";
import { type CheckStep, type Run } from "./plan-step.ts";
import { planWorkflow } from "./plan-workflow.ts";
import { resolveData, type ResolveDataDeps } from "./resolve-data.ts";
import { givenHash, specOf } from "./submission-spec.ts";

export type CheckedSpecDeps = CheckFileDeps & ResolveDataDeps & DataItemsDeps;

/** Like `specOfType`, and also resolves data sets, checks GPU options and applies `stays`. */
export async function checkedSpec(...request: Parameters<typeof specOfType>): Promise<TaskSpec> {
  const [deps, given, submittedBy, context = {}, checkStep] = request;
  // First those of the submission, so that all steps of a run get the same versions.
  const submission = await withVersions(deps, given, context);
  const pins = withPins(context.pins ?? [], submission.data ?? []);
  const inner = { ...context, ...(pins.length > 0 && { pins }) };
  const checked = await specOfType(deps, submission, submittedBy, inner, checkStep);
  const spec = {
    ...(await withVersions(deps, checked, inner)),
    // A repeated key matches although there is a newer version by then.
    ...(given.data && given.key !== undefined && { givenHash: givenHash(deps.ports.hash, given) }),
  };
  assertGpuOptionsFit(deps, spec);
  return context.stays ? staying(spec) : spec;
}

async function withVersions<Task extends Pick<TaskSpec, "data">>(
  deps: CheckedSpecDeps,
  task: Task,
  { runsAs, pins }: CheckContext,
): Promise<Task> {
  return task.data ? { ...task, data: await resolveData(deps, task.data, runsAs, pins) } : task;
}

/**
 * Builds a submission's spec and validates it against its task type. If the type is not installed
 * here, a node that has it does the work.
 * @throws NODE_AWAY, and the errors of `specOf`
 */
export async function specOfType(
  deps: CheckedSpecDeps,
  submission: PlainSubmission,
  submittedBy: string,
  context?: CheckContext,
  checkStep?: CheckStep,
): Promise<TaskSpec> {
  // The file's own steps come here again, and then find it.
  if (isSubmittedType(submission.type) && deps.ports.types.lookup(submission.type) === undefined) {
    return specOfFile(deps, submission, context ?? {}, (withFile, plain) =>
      localSpec({ ...deps, ...withFile }, plain, submittedBy, context),
    );
  }
  const validator = nodeWithType(deps, submission.type);
  if (validator === undefined) {
    assertNotOnlyOnSleeper(deps, submission.type);
    return localSpec(deps, submission, submittedBy, context, checkStep);
  }
  const request = { kind: "check", submission, submittedBy, ...(context && { context }) } as const;
  const { spec } = await callNode(deps, validator, request, "spec");
  const { unreachable } = await fetchFiles(deps, spec.files.filter(isPlanFile), [validator]);
  if (unreachable.length > 0) throw nodeAway(deps, validator, false);
  // A node drops the options that its release does not know, so restore them.
  return withOptionsApplied({
    ...spec,
    ...pickUserFields(submission),
    ...mergeLabels(spec.labels, submission.labels),
    ...mergeResources(spec.resources, submission.resources),
    ...mergeData(spec.data, submission.data),
    ...pickTaskDriver(spec),
  });
}

/** Only a node that has the type can check a task. @throws TYPE_UNKNOWN */
function assertNotOnlyOnSleeper({ ports, members }: CheckedSpecDeps, type: string): void {
  if (ports.types.lookup(type) !== undefined) return;
  const name = members.asleep().find(({ member }) => Object.hasOwn(member.types, type))
    ?.member.name;
  if (name === undefined) return;
  const message = `only ${name} has the task type ${type}, and it is asleep; run \`blanket apply\` on the type's file, so that tasks can wait for that machine.`;
  throw new BlanketError("TYPE_UNKNOWN", message, { type, directories: ports.types.directories });
}

/** Like `specOfType`, with this node's version of the type. A workflow's plan is stored here. */
export async function localSpec(
  deps: CheckedSpecDeps,
  submission: PlainSubmission,
  submittedBy: string,
  context: CheckContext = {},
  checkStep?: CheckStep,
): Promise<TaskSpec> {
  const { gang } = submission;
  const type = deps.ports.types.lookup(submission.type)?.type;
  const plain = specOf(deps, submission, submittedBy, context);
  const spec = spellingOutNoTimeout(deps, plain, type && typeOfStep(type, context.step));
  assertDriverSpelled(deps, spec.driver);
  if (gang !== undefined) assertDriverRunsGangs(deps, spec.driver);
  // A workflow's resources are checked in its steps, each with its own driver.
  if (type?.steps === undefined || context.step !== undefined) {
    assertResourcesKnown(deps, Object.keys(spec.resources ?? {}), spec.driver);
  }
  const planned =
    type?.steps === undefined || context.step !== undefined
      ? spec
      : await planWorkflow(
          deps,
          withSecretsInContext({ type, submission, spec, context }),
          checkStep ?? stepChecker(deps, submittedBy),
        );
  return gang === undefined ? planned : asGang(planned, gang);
}

/**
 * A node reads the timeout from its own copy of the type, and one without the feature finds an hour
 * there. Other specs leave the field out, so that they follow a timeout that their type gets later.
 */
function spellingOutNoTimeout(deps: CheckedSpecDeps, spec: TaskSpec, type?: TaskType): TaskSpec {
  const isUntimed = type?.timeoutMs === 0 && type.steps === undefined;
  if (!isUntimed || spec.timeoutMs !== undefined) return spec;
  return someMemberLacks(deps, untimedFeature) ? { ...spec, timeoutMs: 0 } : spec;
}

/** A plan depends only on the names of the run's secrets, so a new value repeats no step. */
function withSecretsInContext(run: Run): Run {
  const secrets = secretNamesOf(run.submission);
  if (secrets.length === 0) return run;
  const files = run.submission.files.filter(({ secret }) => secret === undefined);
  return { ...run, submission: { ...run.submission, files }, context: { ...run.context, secrets } };
}

/** One checker serves the outermost workflow and all that are nested in it. */
function stepChecker(deps: CheckedSpecDeps, submittedBy: string): CheckStep {
  const check: CheckStep = checkingOnce(deps.ports, (step, context) =>
    checkedSpec(deps, step, submittedBy, context, check),
  );
  return check;
}

/** Like `checkedSpec`, for a schedule's task, whose files may have a sealed environment. */
export async function scheduledSpec(
  deps: CheckedSpecDeps,
  task: PlainSubmission,
  submittedBy: string,
  person: Person,
): Promise<TaskSpec> {
  const context = { ...checkedAs(person), isScheduled: true };
  const sealed = sealedEnvironmentOf(task);
  if (sealed === undefined) return checkedSpec(deps, task, submittedBy, context);
  const files = task.files.filter((file) => file !== sealed);
  const spec = await checkedSpec(deps, { ...task, files }, submittedBy, {
    ...context,
    isSealed: true,
  });
  return withSealedEnvironment(spec, sealed);
}
