// Gives an array other items for its retry: a new list, or another version of its data set.

import { sameData } from "../../../core/compare.ts";
import { BlanketError } from "../../../core/errors.ts";
import { itemContentsFeature } from "../../../core/features.ts";
import { assertBatchesHideNothing } from "../../../core/group/batch/refusals.ts";
import { assertItemsRevealNoSecret } from "../../../core/group/item-secrets.ts";
import { hasIndex } from "../../../core/group/names-index.ts";
import type { NewItems } from "../../../core/group/view.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import type { ArraySpec } from "../../../core/spec/array.ts";
import { dataContents } from "../../../core/spec/data-use.ts";
import { parseFileList } from "../../../core/spec/file-reference.ts";
import { itemsPath } from "../../../core/spec/group-files.ts";
import { isGang } from "../../../core/spec/kinds.ts";
import { requiring, type TaskSpec } from "../../../core/spec/spec.ts";
import type { Environment } from "../../../core/task-type/environment.ts";
import type { TaskEdit } from "../../../core/task/edit.ts";
import { unseal, type UnsealDeps } from "../../execution/caller-environment.ts";
import { entryOfTask } from "../../files/submitted-files.ts";
import { assertClusterSupports } from "../../membership/feature-gate.ts";
import {
  finalSource,
  readSource,
  sizeOf,
  type Source,
  type SourceDeps,
} from "../../submission/array-source.ts";
import type { InputsDeps } from "../inputs.ts";
import { type PlansDeps, readOwnFile } from "../plans.ts";

type Deps = InputsDeps & PlansDeps & SourceDeps & UnsealDeps;

/** The list of items is among the uploads of the edit, but no member gets it. */
export function withoutList(edit: TaskEdit, items: NewItems | undefined): TaskEdit {
  if (items === undefined) return edit;
  const { files: all = [], ...rest } = edit;
  const files = all.filter(({ path }) => path !== items.path);
  return { ...rest, ...(files.length > 0 && { files }) };
}

/**
 * `spec` is `before` with the rest of the edit.
 * @throws FIELD_INVALID, FEATURE_UNSUPPORTED, NODE_AWAY
 */
export async function withNewItems(
  deps: Deps,
  record: TaskRecord,
  before: TaskSpec,
  spec: TaskSpec,
  { edit, items }: { readonly edit: TaskEdit; readonly items: NewItems | undefined },
): Promise<TaskSpec> {
  const { array } = spec;
  if (items !== undefined) {
    const source = await readSource(deps, { items }, edit.files ?? []);
    if (source.typed) assertItemsRevealNoSecret(source.typed, await secretsOf(deps, record, spec));
    return withSource(deps, spec, replaceable(spec, source), source);
  }
  await assertNoItemReplaced(deps, before, edit);
  const isSame = sameData(dataContents(before.data), dataContents(spec.data));
  if (array?.items.kind !== "data" || (isSame && before.cwd === spec.cwd)) return spec;
  return withSource(deps, spec, array, { stored: array.items, total: array.total });
}

async function secretsOf(deps: Deps, record: TaskRecord, spec: TaskSpec): Promise<Environment> {
  const secrets = {};
  // A dry run has not stored its new secrets, so their uploads are empty.
  for (const file of spec.files.filter(({ secret, sizeBytes }) => secret && sizeBytes > 0))
    Object.assign(secrets, await unseal(deps, record, file));
  return secrets;
}

/** A member gets its own item last, so it would run with the old file. */
async function assertNoItemReplaced(deps: Deps, spec: TaskSpec, { files = [] }: TaskEdit) {
  if (spec.array?.items.kind !== "uploads" || files.length === 0) return;
  const list = await readOwnFile(deps, spec, itemsPath, "the file of items");
  const hidden = parseFileList(new TextDecoder().decode(list)).find((item) =>
    files.some(({ path }) => item.path === path || item.path.startsWith(`${path}/`)),
  );
  if (hidden === undefined) return;
  throw invalid(
    `${hidden.path} is an item, which -f does not replace; send the items again with --each and --upload-items.`,
  );
}

/** A table's columns were checked against the command and the token at submission. */
function replaceable(spec: TaskSpec, { stored }: Source): ArraySpec {
  const { array } = spec;
  if (array === undefined || isGang(spec))
    throw invalid(
      "only an array takes a new list of items; for a workflow, send its files with -f.",
    );
  // A run that is resumed would not notice that the file of its item has changed.
  if (spec.workflow !== undefined)
    throw invalid(
      "an array of workflow runs keeps its items; submit a new array for the new ones.",
    );
  const isLines = sameData(stored, { kind: "file", format: "lines" });
  const had = array.items.kind === "list" ? { kind: "file", format: "lines" } : array.items;
  if (sameData(had, stored) && (isLines || stored.kind === "uploads")) return array;
  if (array.items.kind === "uploads")
    throw invalid("the items of this array are uploaded files; add --upload-items.");
  if (array.items.kind === "data")
    throw invalid("the items of this array are in a data set; choose its version with --data.");
  throw invalid(
    "a retry can replace only a list of lines by another, or uploaded items by others; submit a new array.",
  );
}

async function withSource(deps: Deps, spec: TaskSpec, array: ArraySpec, given: Source) {
  if (array.pack !== undefined)
    throw invalid("the packs of an array keep their items; submit a new array for the new ones.");
  assertClusterSupports(deps, { requires: [itemContentsFeature] });
  if (array.batch !== undefined) assertBatchesHideNothing(given.typed);
  const { stored, total, file } = await finalSource(deps, given, spec);
  if (total === 0) throw invalid("there are no items, so the retry would drop every member.");
  const { ignoresIndex: _outdated, ...limits } = array;
  const type = entryOfTask(deps.ports, spec)?.type;
  const ignoresIndex = type !== undefined && !type.steps && !hasIndex([type, spec.environment]);
  const next = {
    ...spec,
    array: {
      ...limits,
      items: stored,
      ...sizeOf(total, array.batch),
      ...(ignoresIndex && { ignoresIndex }),
    },
    files: [...spec.files.filter(({ path }) => path !== itemsPath), ...(file ? [file] : [])],
  };
  return requiring(next, itemContentsFeature);
}

function invalid(message: string): BlanketError {
  return new BlanketError("FIELD_INVALID", message, { field: "array" });
}
