import { isInContainer, pickTaskDriver } from "../../core/driver/choice.ts";
import { isGroup, variablePrefix } from "../../core/group/plan.ts";
import type { TaskEdit } from "../../core/task/edit.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import { changeUserFields } from "../../core/task/user-fields.ts";
import { assertResourcesKnown } from "../membership/known-resources.ts";
import { assertGpuOptionsFit } from "../submission/check-gpus.ts";
import { assertDriversRunPerson } from "../submission/check-person.ts";
import { type CheckedSpecDeps, specOfType } from "../submission/checked-spec.ts";
import { itemVariables } from "../submission/plan-step.ts";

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
  if (changesDriver(edit)) await assertDriversRunPerson(deps.ports, spec);
  if (edit.environment !== undefined || changesDriver(edit)) await resubmitted(deps, spec);
  const resources = Object.entries((changesDriver(edit) ? spec : edit).resources ?? {});
  const names = resources.flatMap(([name, amount]) => (amount === null ? [] : name));
  assertResourcesKnown(deps, names, spec.driver);
  if (changesDriver(edit) || gpuFields.some((name) => edit[name] !== undefined))
    assertGpuOptionsFit(deps, spec);
  if (edit.preemptible) await resubmitted(deps, spec, [""], { preemptible: true });
}

/** Adds the driver that a submission with the edited options would get. */
export async function withDriverChosen(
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

function changesDriver({ driver, image, driverOptions }: TaskEdit): boolean {
  return driver !== undefined || image !== undefined || driverOptions !== undefined;
}

/** Variables that start with one of `unchecked` may be missing. */
function resubmitted(
  deps: CheckEditDeps,
  spec: TaskSpec,
  unchecked: readonly string[] = [],
  options: Pick<TaskSpec, "preemptible"> = {},
): Promise<TaskSpec> {
  const { type, environment, tags, files, submittedBy, step, member, after = [] } = spec;
  const deferred = [
    ...unchecked,
    ...Object.keys(spec.inherited ?? {}),
    ...after.map(({ name }) => variablePrefix(name)),
    ...(member ? itemVariables : []),
  ];
  const submission = { type, environment, tags, files, ...pickTaskDriver(spec), ...options };
  return specOfType(deps, submission, submittedBy, {
    deferred,
    ...(step !== undefined && { step }),
  });
}
