// Applies the rules for restricted tokens to a submission, an edit or a retry.

import { sameData } from "../../../core/compare.ts";
import { keeperDriverName } from "../../../core/driver/names.ts";
import type { RetryOptions } from "../../../core/group/view.ts";
import { hasPinnedPlan } from "../../../core/older-data/unpinned-run.ts";
import {
  assertInputAllowed,
  assertNoneReserved,
  assertStepKept,
  assertTagsKept,
  type InputRules,
  isPassed,
} from "../../../core/rights/restriction.ts";
import { driverWithin } from "../../../core/rights/rights.ts";
import { isUseOf } from "../../../core/spec/data-use.ts";
import { type FileReference, secretNamesOf } from "../../../core/spec/file-reference.ts";
import { uploadsOf } from "../../../core/spec/group-files.ts";
import type { NotifyRule } from "../../../core/spec/notify-rule.ts";
import type { TaskSpec } from "../../../core/spec/spec.ts";
import type { QueuedSubmission, Submission } from "../../../core/spec/submission.ts";
import { changeUserFields, type UserFieldName } from "../../../core/spec/user-fields.ts";
import type { TaskEdit } from "../../../core/task/edit.ts";
import { requireBlob } from "../../groups/availability.ts";
import type { PlansDeps } from "../../groups/plans.ts";
import { withoutList } from "../../groups/retry/new-items.ts";
import { defaultRule } from "../../schedules/alerts.ts";
import { arrayUploads, arrayVariables, retryUploads, storedArrayInput } from "../array-input.ts";
import type { InputRulesDeps } from "../input-rules.ts";

export type RestrictedInputDeps = InputRulesDeps & PlansDeps;

/** The caller checks its dependencies. @throws SCOPE_EXCEEDED */
export async function allowedSubmission(
  deps: RestrictedInputDeps,
  rules: InputRules,
  submission: QueuedSubmission,
): Promise<QueuedSubmission> {
  assertInputAllowed(rules, { ...submission, files: placedFiles(submission) });
  await assertTreesAllowed(deps, submission.files);
  assertInputAllowed(rules, {
    files: await arrayUploads(deps.ports, submission),
    environment: await arrayVariables(deps.ports, submission),
  });
  return { ...submission, inherits: settable(rules) };
}

/** @throws SCOPE_EXCEEDED */
export async function assertMayEdit(
  deps: RestrictedInputDeps,
  rules: InputRules,
  spec: TaskSpec,
  edit: TaskEdit,
): Promise<void> {
  await assertEditAllowed(deps, rules, edit);
  if ((spec.step ?? spec.member?.step) !== undefined) assertStepKept(edit);
}

/** The copy is the caller's submission, whoever submitted the original. @throws SCOPE_EXCEEDED */
export async function allowedRetry(
  deps: RestrictedInputDeps,
  rules: InputRules,
  spec: TaskSpec,
  asked: RetryOptions,
): Promise<RetryOptions> {
  await assertSpecAllowed(deps, rules, spec);
  await assertEditAllowed(deps, rules, withoutList(asked.edit ?? {}, asked.items));
  assertInputAllowed(rules, { files: await retryUploads(deps.ports, asked) });
  const canInherit = spec.after?.some(({ ended }) => !ended) === true || hasPinnedPlan(spec);
  return { ...asked, ...(canInherit && { inherits: settable(rules) }) };
}

async function assertEditAllowed(deps: RestrictedInputDeps, rules: InputRules, edit: TaskEdit) {
  assertInputAllowed(rules, edit);
  if (edit.tags !== undefined) assertTagsKept(rules, edit.tags);
  await assertTreesAllowed(deps, edit.files ?? []);
}

/** A spec also has the options that came from its type. */
async function assertSpecAllowed(deps: RestrictedInputDeps, rules: InputRules, spec: TaskSpec) {
  const files = uploadsOf(spec);
  const { driver, resources, notify, data: _data, ...options } = withoutFixed(rules, spec);
  // A terminal and ports need the keeper.
  const implied = rules.driver ?? ((spec.tty ?? spec.ports) ? keeperDriverName : undefined);
  const chosen = spec.workflow?.given ? spec.workflow.given.resources : resources;
  assertInputAllowed(rules, {
    ...options,
    ...(driver !== undefined && driver !== driverWithin(spec.rights, implied) && { driver }),
    ...(notify && !isDefaultRule(deps, rules, notify) && { notify }),
    ...(chosen && { resources: chosen }),
    ...chosenData(rules, spec),
    secrets: Object.fromEntries(secretNamesOf(spec).map((name) => [name, ""])),
    files,
  });
  assertInputAllowed(rules, await storedArrayInput(deps, spec));
  await assertTreesAllowed(deps, files);
}

/** A scheduled run gets this rule from the nodes, which may have more default channels by now. */
function isDefaultRule(deps: RestrictedInputDeps, rules: InputRules, rule: NotifyRule): boolean {
  const usual = defaultRule(deps);
  if (usual === undefined || rules.notify !== undefined) return false;
  return sameData(rule, { ...usual, to: usual.to.filter((name) => rule.to.includes(name)) });
}

/** Leaves out the `fixed` options that have the type's value, because no caller chose those. */
function withoutFixed({ fixed = {} }: InputRules, spec: TaskSpec): TaskSpec {
  const kept = Object.entries(fixed).filter(([name, value]) =>
    sameData(value, spec[name as UserFieldName]),
  );
  return changeUserFields(spec, Object.fromEntries(kept.map(([name]) => [name, null])));
}

/** The uses that do not come from the task's type, or from the files of its steps. */
function chosenData({ fixed }: InputRules, spec: TaskSpec): Pick<TaskSpec, "data"> {
  const data = [
    ...(spec.data ?? []).filter((use) => !fixed?.data?.some((named) => isUseOf(use, named))),
    ...(spec.workflow?.data ?? []).filter(({ chosenBy }) => chosenBy === "retry"),
  ];
  return data.length === 0 ? {} : { data };
}

/** A directory that is uploaded as `.` can contain a file that the token may not upload alone. */
async function assertTreesAllowed(deps: RestrictedInputDeps, files: readonly FileReference[]) {
  for (const tree of files.filter(({ path, unpack }) => unpack && path === ".")) {
    await requireBlob(deps, tree, "the uploaded directory");
    const paths = (await deps.ports.files.listTree(tree.sha256)).map(({ path }) => path);
    assertNoneReserved(paths);
  }
}

/** The token chooses the names of its dependencies and the columns of its tables. */
export function settable(rules: InputRules): readonly string[] {
  return rules.variables.flatMap(({ name }) => (isPassed(rules, name) ? [] : name));
}

/** The node reads the file of an array's items, and no member gets it. */
function placedFiles({ array, files }: Submission): Submission["files"] {
  const itemsUpload = array && "path" in array.items ? array.items.path : undefined;
  return files.filter(({ path }) => path !== itemsUpload);
}
