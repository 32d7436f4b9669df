import { checkedAs, runsAs } from "../../core/access/person.ts";
import { sameData } from "../../core/compare.ts";
import { isInContainer, pickTaskDriver } from "../../core/driver/choice.ts";
import { BlanketError } from "../../core/errors.ts";
import { assertGangFitsPool } from "../../core/gang/pool.ts";
import { variablePrefix } from "../../core/group/plan.ts";
import { withPool, ruleOf } from "../../core/pool/membership.ts";
import { isSharedPort } from "../../core/resources/ports.ts";
import type { DataUse } from "../../core/spec/data-use.ts";
import { secretUploadsOf } from "../../core/spec/file-reference.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { PlainSubmission } from "../../core/spec/submission.ts";
import { isFilePart, authorOf } from "../../core/spec/submitted-file.ts";
import { changeUserFields, pickUserFields } from "../../core/spec/user-fields.ts";
import { type TaskEdit, replacesFile, editedFiles } from "../../core/task/edit.ts";
import { changesKind, withNewDefaults } from "../../core/task/refile.ts";
import { staying, stays } from "../../core/task/stay.ts";
import { assertResourcesKnown } from "../membership/known-resources.ts";
import { validFile, allowedFile } from "../submission/check-file.ts";
import { assertGpuOptionsFit } from "../submission/check-gpus.ts";
import { assertDriversRunPerson } from "../submission/check-person.ts";
import { type CheckedSpecDeps, specOfType } from "../submission/checked-spec.ts";
import { itemVariables } from "../submission/plan-step.ts";
import { resolveData } from "../submission/resolve-data.ts";
import { defaultSpec } from "../submission/submission-spec.ts";

export type CheckEditDeps = CheckedSpecDeps;

/** Other edits stay possible for a task that was accepted before the cap was lowered. */
const gpuFields = [
  "resources",
  "gpuMemory",
  "gpuModel",
  "preemptible",
  "interactive",
  "here",
] as const;

/** Validates the edited `spec` against its type and the cluster. @throws as `checkedSpec` does */
export async function checkEdited(
  deps: CheckEditDeps,
  spec: TaskSpec,
  edit: TaskEdit,
): Promise<void> {
  // The task was not open when the edit was completed.
  if (spec.data?.some(({ tree }) => tree === undefined))
    throw new BlanketError("TASK_CHANGED", "the task changed while it was edited; try again.");
  if (edit.refiled) return checkRefiled(deps, spec);
  if (changesDriver(edit)) await assertDriversRunPerson(deps.ports, spec);
  if (changesVariables(edit) || changesDriver(edit)) await resubmitted(deps, spec);
  const resources = Object.entries((changesDriver(edit) ? spec : edit).resources ?? {});
  const names = resources.flatMap(([name, amount]) => (amount === null ? [] : name));
  assertResourcesKnown(deps, names, spec.driver);
  if (changesDriver(edit) || gpuFields.some((name) => edit[name] !== undefined))
    assertGpuOptionsFit(deps, spec);
  if (edit.preemptible) await resubmitted(deps, spec, [""], { preemptible: true });
  if (edit.ports?.some(isSharedPort)) await resubmitted(deps, spec, [""], { ports: edit.ports });
}

async function checkRefiled(deps: CheckEditDeps, spec: TaskSpec): Promise<void> {
  await assertDriversRunPerson(deps.ports, spec);
  await resubmitted(deps, spec, isGroup(spec) ? [""] : [], {
    ...pickUserFields(spec),
    ...(spec.array?.isGang && { gang: spec.array.total }),
  });
  assertGpuOptionsFit(deps, spec);
  assertGangFitsPool(spec, (name) => deps.named.get("pool", name));
}

/** Adds what the edit implies: the keys of a new submitted file, a driver, and versions. */
export async function completedEdit(
  deps: CheckEditDeps,
  before: TaskSpec,
  given: TaskEdit,
): Promise<TaskEdit> {
  const data = given.data && (await resolveData(deps, given.data, runsAs(before)));
  const edit = { ...given, ...(data && { data }) };
  if (before.workflow || !replacesFile(before, edit)) return withDriverChosen(deps, before, edit);
  const to = await withNewFile(deps, before, edit);
  return { ...(await withDriverChosen(deps, to, edit)), refiled: { from: before, to } };
}

/** The spec that a completed edit applies to. @throws TASK_CHANGED */
export function baseOf(before: TaskSpec, edit: TaskEdit): TaskSpec {
  if (!replacesFile(before, edit)) return before;
  if (edit.refiled && sameData(edit.refiled.from, before)) return edit.refiled.to;
  throw new BlanketError(
    "TASK_CHANGED",
    "the task changed while its new file was checked; try again.",
  );
}

async function withNewFile(
  deps: CheckEditDeps,
  before: TaskSpec,
  edit: TaskEdit,
): Promise<TaskSpec> {
  if ((before.member ?? before.step ?? before.cleanupOf) !== undefined) {
    const message = `a member or a cleanup cannot get a new ${before.type}; retry its group or task with the new file.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "uploads" });
  }
  const spec = {
    ...before,
    files: editedFiles(before, { files: (edit.files ?? []).filter(isFilePart) }),
  };
  const old = await validFile(deps, before);
  const { type } = await allowedFile(deps, spec);
  if (type.steps !== undefined) throw changesKind(spec.type);
  const priority = Math.min(type.priority, authorOf(spec).maxPriority ?? Infinity);
  const next = withNewDefaults(
    spec,
    defaultSpec(deps, old.type, spec),
    defaultSpec(deps, { ...type, priority }, spec),
  );
  const data = await resolveNewData(deps, next);
  const kept = { ...(stays(before) ? staying(next) : next), ...(data.length > 0 && { data }) };
  return withPool(kept, ruleOf(type), deps.ports.types.all);
}

/** The others may have been removed, which matters only if the edit keeps them. */
async function resolveNewData(deps: CheckEditDeps, spec: TaskSpec): Promise<readonly DataUse[]> {
  const { data = [] } = spec;
  const added = data.filter(({ tree }) => tree === undefined);
  const kept = data.filter((use) => !added.includes(use));
  return [...kept, ...(await resolveData(deps, added, runsAs(spec)))];
}

/** Adds the driver that a submission with the edited options would get. */
async function withDriverChosen(
  deps: CheckEditDeps,
  before: TaskSpec,
  edit: TaskEdit,
): Promise<TaskEdit> {
  if (isGroup(before) || !changesDriver(edit)) return edit;
  // The driver may have come from the image that the edit removes.
  const isImplied = edit.image === null && isInContainer(before);
  const spec = changeUserFields(before, { ...(isImplied && { driver: null }), ...edit });
  const { driver = null } = await resubmitted(deps, spec, [""]);
  return { ...edit, driver };
}

function changesVariables({ environment, files = [] }: TaskEdit): boolean {
  return environment !== undefined || secretUploadsOf({ files }).length > 0;
}

function changesDriver({ driver, image, driverOptions }: TaskEdit): boolean {
  return driver !== undefined || image !== undefined || driverOptions !== undefined;
}

/** Variables that start with one of `unchecked` may be missing. */
function resubmitted(
  deps: CheckEditDeps,
  spec: TaskSpec,
  unchecked: readonly string[] = [],
  options: Partial<PlainSubmission> = {},
): Promise<TaskSpec> {
  const { type, environment, tags, files, submittedBy, step, member, after = [] } = spec;
  const deferred = [
    ...unchecked,
    ...Object.keys(spec.inherited ?? {}),
    ...after.map(({ name }) => variablePrefix(name)),
    ...(member ? itemVariables : []),
  ];
  const own = { type, environment, tags, files, ...pickTaskDriver(spec), ...options };
  // The task keeps its own data, which `editSpec` checks.
  const submission = { ...own, data: [] };
  return specOfType(deps, submission, submittedBy, {
    deferred,
    ...checkedAs(spec),
    ...(step !== undefined && { step }),
    // A step has all secrets of its run, also those that its type does not take.
    ...(member?.step !== undefined && { within: [] }),
  });
}
