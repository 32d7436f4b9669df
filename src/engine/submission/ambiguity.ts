// Refuses a submission that would succeed, but most likely do something else than was meant.

import { BlanketError } from "../../core/errors.ts";
import { jobScriptsFeature } from "../../core/features.ts";
import {
  assertBatchesHideNothing,
  assertReadsNoColumn,
  batchConflict,
  batchMistake,
  refuseBatch,
  variablesRead,
} from "../../core/group/batch/refusals.ts";
import { assertHasHeader, checkedItemsName, usesOf } from "../../core/group/item-doubts.ts";
import { formatOfPath } from "../../core/group/item-file.ts";
import { type ItemTable, readTable } from "../../core/group/item-table.ts";
import { decodeItemText, invalidArray } from "../../core/group/item-text.ts";
import type { Items } from "../../core/group/items.ts";
import type { Plan } from "../../core/group/plan.ts";
import { unsetProblems } from "../../core/group/step-data.ts";
import { assignedIn } from "../../core/group/step-text.ts";
import { typeMistakes, unfilledInType } from "../../core/group/type-mistakes.ts";
import { limits } from "../../core/limits.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Submission } from "../../core/spec/submission.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { mergedEnvironment } from "../../core/task-type/environment.ts";
import { filled } from "../../core/task-type/step-controls.ts";
import type { Step } from "../../core/task-type/task-type.ts";
import { hasSealedVariables } from "../../core/task/sealed-environment.ts";
import { readWhole } from "../files/blob-text.ts";
import { expandLists } from "../files/file-lists.ts";
import type { BlobDeps } from "../files/require-blob.ts";
import { openIn } from "../files/run-files.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import type { Run } from "./plan-step.ts";
import { inStep } from "./plan-uses.ts";
import { typeInvalid } from "./submission-spec.ts";

/** A stored type was checked when it was applied. @throws TYPE_INVALID */
export function assertFileIsClear({ ports }: BlobDeps, spec: TaskSpec): void {
  const entry = isSubmittedType(spec.type) ? entryOfTask(ports, spec) : undefined;
  const problems = entry ? typeMistakes(entry) : [];
  if (entry && problems.length > 0) throw typeInvalid({ ...entry, problems });
}

/**
 * Refuses a run in which a step would take a missing variable for an empty one.
 * @throws VARIABLE_MISSING
 */
export function assertStepsGetVariables({ ports }: BlobDeps, spec: TaskSpec): void {
  const type = spec.workflow && entryOfTask(ports, spec)?.type;
  if (type === undefined) return;
  const set = Object.keys(mergedEnvironment(type, spec.environment));
  for (const step of type.steps ?? []) assertUsesLists(step, set);
  // Dependencies, items and a sealed environment add variables whose names are not known here.
  if (spec.after || spec.array || hasSealedVariables(spec)) return;
  const [unset] = unsetProblems(type, set);
  if (unset) throw new BlanketError("VARIABLE_MISSING", unset.message);
}

function assertUsesLists({ name: step, uses, work }: Step, set: readonly string[]): void {
  if (uses === undefined || work.kind !== "inline") return;
  const { source } = work.type.command;
  const own = [...uses.variables, ...assignedIn(source)];
  const read = source.match(/(?<=\$\{?)\w+/g) ?? [];
  const name = read.find((one) => set.includes(one) && !own.includes(one));
  if (name === undefined) return;
  const message = `the step ${step} reads ${name}, but does not get it; add "$${name}" to its uses.`;
  throw new BlanketError("VARIABLE_MISSING", message, { name, step });
}

/** `items` are set if they have variables, and `table` if they are in one. @throws FIELD_INVALID */
export function assertArrayIsClear(
  { ports }: BlobDeps,
  { array, command, environment }: Submission,
  spec: TaskSpec,
  { items, table }: { readonly items?: Items; readonly table?: ItemTable },
): void {
  const { type, document } = entryOfTask(ports, spec) ?? {};
  if (type === undefined) return;
  const columns = Object.keys(items?.count ? items.at(0).variables : {});
  const unfilled = command ? undefined : unfilledInType(type, columns, environment);
  if (unfilled !== undefined) throw invalidArray(`the command ${unfilled}.`);
  const path = array && "path" in array.items ? array.items.path : "";
  if (table === undefined || path.startsWith(checkedItemsName)) return;
  assertHasHeader(table, path, usesOf(document, environment));
}

/** `items` are set if they have variables. @throws FIELD_INVALID */
export function assertTakesBatches(
  { ports }: BlobDeps,
  { array = {} }: { readonly array?: Parameters<typeof batchConflict>[0] },
  spec: TaskSpec,
  items?: Items,
): void {
  refuseBatch(batchConflict(array, spec));
  if (spec.requires?.includes(jobScriptsFeature))
    refuseBatch("a job script takes one index from its batch system's variables; remove batch.");
  const type = entryOfTask(ports, spec)?.type;
  if (type === undefined) return;
  refuseBatch(batchMistake(type, spec.environment));
  assertReadsNoColumn({ variablesRead: variablesRead(type, spec.environment) }, items);
}

/**
 * Refuses at once what would fail a step that takes its items from an uploaded or included table.
 * @throws FIELD_INVALID
 */
export async function assertSheetsAreClear(
  deps: BlobDeps,
  { type, submission, context }: Run,
  plan: Plan,
  includes: readonly FileReference[],
): Promise<void> {
  // The files of a nested run are known only when its step is due.
  if (context.within?.length) return;
  const { steps = [] } = type;
  const variables = mergedEnvironment(type, submission.environment);
  for (const step of steps) {
    if (step.items?.kind !== "sheet") continue;
    const path = filled(step.items.file, variables).replace(/^\.\//, "");
    const bytes = await readSheet(deps, [...includes, ...submission.files], path);
    if (bytes === undefined) continue;
    try {
      assertSheetFits(step, plan, bytes, path);
    } catch (error) {
      throw inStep(error, type, step);
    }
  }
}

function assertSheetFits(step: Step, plan: Plan, bytes: Uint8Array, path: string) {
  const table = readTable(decodeItemText(bytes, path));
  const unfilled = step.work.kind === "inline" && unfilledInType(step.work.type, table.columns);
  if (unfilled) throw invalidArray(`the command ${unfilled}.`);
  if (step.batch !== undefined) assertBatchesHideNothing(table);
  const { headerNames } = plan.find(({ name }) => name === step.name) ?? {};
  if (headerNames !== undefined) assertHasHeader(table, path, headerNames);
}

/** A sheet that is missing or too large fails its step, which says so. */
async function readSheet(deps: BlobDeps, uploads: readonly FileReference[], path: string) {
  if (formatOfPath(path) !== "table") return undefined;
  for (const upload of (await expandLists(deps.ports, uploads)).toReversed()) {
    const found = upload.isTimes ? undefined : await openIn(deps, upload, path);
    if (found === undefined) continue;
    return found.sizeBytes > limits.itemsBytesMax
      ? undefined
      : readWhole(found.read(), found.sizeBytes);
  }
  return undefined;
}
