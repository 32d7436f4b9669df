import { checkedAs, runsAs } from "../../core/access/person.ts";
import { retriedData } from "../../core/data/pins.ts";
import { BlanketError } from "../../core/errors.ts";
import { missingFeatures } from "../../core/features.ts";
import { assertScriptIsFilled } from "../../core/group/command/edited-script.ts";
import { arrayPlan, variablePrefix } from "../../core/group/plan.ts";
import type { NewItems } from "../../core/group/view.ts";
import { hasPinnedPlan } from "../../core/older-data/unpinned-run.ts";
import { assertPoolKnown } from "../../core/pool/membership.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import { sealedEnvironmentOf } from "../../core/spec/file-reference.ts";
import {
  isGroupFile,
  isInputFile,
  isPlanFile,
  assertNoGroupFile,
} from "../../core/spec/group-files.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { type TaskSpec, withOptionsApplied, withRequirements } from "../../core/spec/spec.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import {
  changeUserFields,
  featuresOfFields,
  groupFields,
  pickUserFields,
} from "../../core/spec/user-fields.ts";
import { assertKeepsMembers, editSpec, type TaskEdit } from "../../core/task/edit.ts";
import { followingType } from "../../core/task/from-type.ts";
import { changesKind } from "../../core/task/refile.ts";
import { stays } from "../../core/task/stay.ts";
import type { UnsealDeps } from "../execution/caller-environment.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import { checkedSpec, type CheckedSpecDeps } from "../submission/checked-spec.ts";
import { itemVariables } from "../submission/plan-step.ts";
import { resolveData } from "../submission/resolve-data.ts";
import type { Editor } from "../tasks/edit.ts";
import type { InputsDeps } from "./inputs.ts";
import { readItems } from "./read-items.ts";
import { withNewItems, withoutList } from "./retry/new-items.ts";

export interface ReplanDeps extends CheckedSpecDeps, InputsDeps, UnsealDeps {
  readonly named: NamedIndex;
  readonly editor: Editor;
}

/**
 * The spec with which a task is retried: edited, and for a workflow run planned again from the
 * current files. @throws the errors of `edit` and `submit`
 */
export async function revisedSpec(
  deps: ReplanDeps,
  record: TaskRecord,
  spec: TaskSpec,
  edit: TaskEdit,
  items?: NewItems,
): Promise<TaskSpec> {
  const edited = await editedSpec(deps, record, spec, withoutList(edit, items));
  return withNewItems(deps, record, spec, edited, { edit, items });
}

async function editedSpec(
  deps: ReplanDeps,
  record: TaskRecord,
  spec: TaskSpec,
  edit: TaskEdit,
): Promise<TaskSpec> {
  const { files = [], removedFiles = [] } = edit;
  if (isGroup(spec)) assertNoGroupFile([...files.map(({ path }) => path), ...removedFiles]);
  if (hasPinnedPlan(spec)) return replanned(deps, record, spec, edit);
  if (spec.workflow !== undefined) assertKeepsPlan(record, spec, edit);
  const isOwnCommand = (spec.workflow ?? spec.step ?? spec.cleanupOf) === undefined;
  const type = isOwnCommand ? deps.ports.types.lookup(spec.type)?.type : undefined;
  const [base, changes] = type && !type.steps ? followingType(spec, type, edit) : [spec, edit];
  const next = Object.keys(changes).length === 0 ? base : await deps.editor.edited(base, changes);
  // A version may have been removed, or may no longer be shared.
  await resolveData(deps, next.data ?? [], runsAs(next));
  return next;
}

function assertKeepsPlan({ id }: TaskRecord, spec: TaskSpec, edit: TaskEdit): void {
  try {
    assertKeepsMembers(id, spec, edit);
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    const message =
      "this run did not store the commands of its steps, so a retry cannot change them; retry it as it is, or submit it again.";
    throw new BlanketError(error.code, message, error.details);
  }
}

async function replanned(
  deps: ReplanDeps,
  record: TaskRecord,
  before: TaskSpec,
  given: TaskEdit,
): Promise<TaskSpec> {
  const { data, pins } = retriedData(before, await changedData(deps, before, given));
  const edit = { ...given, data };
  const { type, submittedBy, array, after = [] } = before;
  const { tags = [], ...options } = before.workflow?.given ?? {};
  assertScriptIsFilled(before, edit);
  const edited = editSpec(
    { ...before, files: before.files.filter((file) => !isPlanFile(file)) },
    edit,
  );
  const sealed = sealedEnvironmentOf(edited);
  const isUpload = (file: TaskSpec["files"][number]) =>
    file !== sealed && !isGroupFile(file) && !(after.length > 0 && isInputFile(file));
  const own = pickUserFields(changeUserFields(options, edit));
  const submission = {
    ...changeUserFields(own, { name: null, labels: null, notBefore: null, expires: null }),
    type,
    environment: { ...edited.environment, ...(await firstVariables(deps, record)) },
    tags: edit.tags ?? tags,
    files: edited.files.filter(isUpload),
  };
  const deferred = [
    ...after.map(({ name }) => variablePrefix(name)),
    ...(array ? itemVariables : []),
  ];
  const planned = await checkedSpec(deps, submission, submittedBy, {
    deferred,
    isSealed: sealed !== undefined,
    isScheduled: before.schedule !== undefined,
    stays: stays(before),
    pins,
    ...checkedAs(before),
  });
  if (isSubmittedType(type) && planned.workflow === undefined) throw changesKind(type);
  // What the new plan does not set, such as a pool that the file no longer has, must go too.
  const { concurrency: _pool, ...rest } = changeUserFields(edited, cleared(before));
  const spec = withOptionsApplied({
    ...rest,
    // The labels of the file would undo an edit that has removed them.
    ...changeUserFields(planned, { labels: null }),
    ...pickUserFields(edited, groupFields),
    environment: edited.environment,
    // A schedule's run on one node keeps that node.
    tags: [...planned.tags, ...before.tags.filter((tag) => before.schedule && pinnedNode([tag]))],
    files: [...edited.files, ...planned.files.filter(isPlanFile)],
  });
  const features = [
    ...(before.requires ?? []),
    ...(planned.requires ?? []),
    ...featuresOfFields(spec),
  ];
  const next = withRequirements({ ...spec, tags: [...new Set(spec.tags)] }, features);
  assertClusterSupports(deps, { requires: missingFeatures(next, before.requires) });
  assertPoolKnown(next, (pool) => deps.named.get("pool", pool));
  return next;
}

async function changedData(deps: ReplanDeps, spec: TaskSpec, { data }: TaskEdit) {
  return data === undefined ? undefined : resolveData(deps, data ?? [], runsAs(spec));
}

/** An edit that clears every option of `spec`. */
function cleared(spec: TaskSpec): TaskEdit {
  return Object.fromEntries(Object.keys(pickUserFields(spec)).map((name) => [name, null]));
}

/** An array of runs is checked with the variables of its first item, as at its submission. */
async function firstVariables(deps: ReplanDeps, group: TaskRecord) {
  const { spec } = group.decided;
  const plan = spec.array ? arrayPlan(spec, spec.array) : [];
  const items = plan[0] && (await readItems(deps, { group, number: 0, step: plan[0] }, plan));
  return items?.count ? items.at(0).variables : {};
}
