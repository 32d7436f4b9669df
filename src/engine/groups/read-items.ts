import { BlanketError } from "../../core/errors.ts";
import { batched } from "../../core/group/batch/layout.ts";
import { inlineItems, numbered, plainItem } from "../../core/group/inline-items.ts";
import { formatOfPath, isJsonArray, readStoredItems } from "../../core/group/item-file.ts";
import type { Item, Items } from "../../core/group/items.ts";
import { stepVariables } from "../../core/group/member-records.ts";
import type { Layout } from "../../core/group/moves.ts";
import type { Plan } from "../../core/group/plan.ts";
import { contentOf } from "../../core/group/uses.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { matchPaths, slicesOf } from "../../core/output/match-tree.ts";
import { outputsOf } from "../../core/output/referenced-files.ts";
import type { DataItems, StepItems } from "../../core/spec/array.ts";
import { parseFileList, undated } from "../../core/spec/file-reference.ts";
import { inputsDirectory, isGroupFile, itemsPath } from "../../core/spec/group-files.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { withoutFileParts } from "../../core/spec/submitted-file.ts";
import { assertDefined, filledWhole } from "../../core/task-type/step-controls.ts";
import type { StoredBlob, TreeFile } from "../../ports/files.ts";
import { readWhole } from "../files/blob-text.ts";
import { expandLists } from "../files/file-lists.ts";
import { entriesOf, openIn, readIndex } from "../files/run-files.ts";
import { requireBlob } from "./availability.ts";
import { type StepOf, successfulRows } from "./member-rows.ts";
import { type PlansDeps, readOwnFile } from "./plans.ts";

type Source<Kind> = Extract<StepItems<number>, { readonly kind: Kind }>;

/** Replaces what a retry does not compare in the same way as the step that runs now. */
export interface Reading {
  /** The task whose outputs have the items, if it is not the step's current source. */
  readonly source?: TaskId | undefined;
  /** The parts of a step's outputs get their `content`, and not their `file`. */
  readonly isCompared?: boolean;
}

/**
 * The input of each member of a step, which is the same on every node. Undefined for a single task.
 * @throws NODE_AWAY, NODE_SYNCING, FILES_GONE, FILE_UNKNOWN, FIELD_INVALID, VARIABLE_MISSING
 */
export async function readItems(
  deps: PlansDeps,
  of: StepOf,
  plan: Plan,
  reading: Reading = {},
): Promise<Items | undefined> {
  const singles = await readSingleItems(deps, of, plan, reading);
  const { batch } = of.step;
  return singles && batch !== undefined ? batched(singles, batch, layoutOf(of)) : singles;
}

/** The batches that a retry has stored, unless the whole step has run anew since. */
export function layoutOf({ group, number, step }: StepOf): Layout | undefined {
  const since = group.decided.spec.progress?.since?.[number] ?? 0;
  return step.renumberings?.findLast(({ round, layout }) => layout && round > since)?.layout;
}

/** Like `readItems`, before the step's own `batch` is applied. */
export async function readSingleItems(
  deps: PlansDeps,
  of: StepOf,
  plan: Plan,
  reading: Reading = {},
): Promise<Items | undefined> {
  const items = await itemsOf(deps, of, plan, reading);
  const { itemName } = of.step;
  if (items === undefined || itemName === undefined) return items;
  return mapItems(items, (item) => ({
    ...item,
    variables: { ...item.variables, [itemName]: item.text },
  }));
}

function mapItems(items: Items, change: (item: Item) => Item): Items {
  return { ...items, at: (position) => change(items.at(position)) };
}

async function itemsOf(
  deps: PlansDeps,
  of: StepOf,
  plan: Plan,
  reading: Reading,
): Promise<Items | undefined> {
  const { items } = of.step;
  if (items === undefined) return undefined;
  if ("step" in items) return itemsFromStep(deps, of, plan, { ...items, ...reading });
  const read = () => readOwnFile(deps, of.group.decided.spec, itemsPath, "the file of items");
  switch (items.kind) {
    case "range":
    case "matrix":
    case "list":
      return inlineItems(items);
    case "nodes":
      return numbered(items.names.length, (position) => {
        const node = items.names[position] ?? "";
        return { ...plainItem(node), node };
      });
    case "file":
      return readStoredItems(await read(), items.format, "the file of items");
    case "uploads": {
      const files = parseFileList(new TextDecoder().decode(await read()));
      return numbered(files.length, (position) => {
        const file = files[position];
        return { ...plainItem(asArgument(file?.path ?? "")), ...(file && { file }) };
      });
    }
    case "data":
      return readDataItems(deps, of, items);
    case "sheet":
      return readSheet(deps, of, items);
    case "glob":
      return matchFiles(deps, of, items);
    case "variable":
      return splitVariable(of, items);
  }
}

async function readDataItems(deps: PlansDeps, { group }: StepOf, { listed }: DataItems) {
  const { spec } = group.decided;
  const sha256 = listed?.sha256 ?? "";
  const blob = spec.files.find((file) => file.sha256 === sha256);
  const files = blob ? [blob] : [];
  const bytes = await readOwnFile(
    deps,
    { files },
    blob?.path ?? "",
    "the list of the data set's files",
  );
  const lines = new TextDecoder().decode(bytes).split("\n");
  return numbered(lines.length - 1, (position) => {
    const [text, content] = JSON.parse(lines[position] ?? "") as [string, string];
    return { ...plainItem(text), content };
  });
}

/** A follower gets the files of an item only through the outputs of the member that it follows. */
function withoutFiles({ text, variables, batch }: Item): Item {
  return { text, variables, ...(batch && { batch: batch.map(withoutFiles) }) };
}

/** A command would take a path that starts with a dash for an option. */
function asArgument(path: string): string {
  return path.replace(/^-/, "./-");
}

async function itemsFromStep(
  deps: PlansDeps,
  { group }: StepOf,
  plan: Plan,
  source: Source<"output" | "parts" | "follow"> & Reading,
): Promise<Items | undefined> {
  const step = plan[source.step];
  if (step === undefined) return undefined;
  const from = { group, number: source.step, step };
  if (source.kind === "follow") {
    const items = await readItems(deps, from, plan);
    return items && mapItems(items, withoutFiles);
  }
  const id = source.source ?? successfulRows(deps.replica, from)[0]?.id;
  const record = id && (await deps.replica.fetch(id));
  const outputs = record && outputsOf(record);
  if (outputs) await requireBlob(deps, outputs, `the outputs of ${step.name}`);
  if (outputs && source.kind === "parts") return splitOutputs(deps, step.name, outputs, source);
  const path = source.kind === "parts" ? source.files : source.file;
  const found = outputs && (await deps.ports.files.openInTree(outputs.sha256, path));
  if (found) return readProduced(group.decided.spec, found, path);
  throw new BlanketError("FILE_UNKNOWN", `${step.name} did not produce the file ${path}.`);
}

/** A step can pass on an upload as its output, with the header that a restricted token wrote. */
async function readProduced(
  { inherits, files }: TaskSpec,
  found: TreeFile,
  path: string,
): Promise<Items> {
  const items = await readFound(found, path);
  if (inherits && !files.every(isGroupFile)) assertColumnsAllowed(items, path, inherits);
  return items;
}

async function readFound(found: TreeFile, path: string): Promise<Items> {
  if (found.sizeBytes > limits.itemsBytesMax) {
    const message = `${path} is larger than ${limits.itemsBytesMax / 2 ** 20} MiB.`;
    throw new BlanketError("FIELD_INVALID", message);
  }
  return readStoredItems(await readWhole(found.read(), found.sizeBytes), formatOfPath(path), path);
}

async function splitOutputs(
  deps: PlansDeps,
  name: string,
  { sha256, sizeBytes }: StoredBlob,
  { files, isCompared }: Source<"parts"> & Reading,
): Promise<Items> {
  const slices = slicesOf(await deps.ports.files.listTree(sha256));
  const paths = await matchPaths(files, [...slices.keys()]);
  const tree = { path: `${inputsDirectory}/${name}`, sha256, sizeBytes, unpack: true } as const;
  const index = isCompared ? await readIndex(deps, [tree], ["."]) : undefined;
  return numbered(paths.length, (position) => {
    const path = paths[position] ?? "";
    const item = plainItem(`${tree.path}/${path}`);
    if (index) return { ...item, content: contentOf(index.below.get(item.text) ?? []) };
    const file = { ...tree, slice: slices.get(path) ?? ([0, 0] as const) };
    return { ...item, file };
  });
}

/** The files that the step's members get from the run. The last one with a path wins. */
async function filesOf(deps: PlansDeps, { group, step }: StepOf) {
  const uploads = withoutFileParts(group.decided.spec).filter(
    (file) => !isGroupFile(file) && !file.isEnvironment,
  );
  for (const list of uploads.filter(({ isList }) => isList))
    await requireBlob(deps, list, list.path);
  return [...(step.includes ?? []), ...undated(await expandLists(deps.ports, uploads))];
}

async function readSheet(deps: PlansDeps, of: StepOf, { file }: Source<"sheet">): Promise<Items> {
  const { spec } = of.group.decided;
  const path = filledWhole("each.file", file, stepVariables(spec, of.step)).replace(/^\.\//, "");
  for (const upload of (await filesOf(deps, of)).toReversed()) {
    const found = await openIn(deps, upload, path);
    if (found === undefined) continue;
    const items = await readFound(found, path);
    assertIsSheet(items, path);
    if (spec.inherits && of.step.includes?.includes(upload) !== true)
      assertColumnsAllowed(items, path, spec.inherits);
    return items;
  }
  const message = `the run has no file ${path}; upload it with -f, or list it in files_to_include.`;
  throw new BlanketError("FILE_UNKNOWN", message, { path });
}

/** Either mistake would let the run succeed without the work that the file lists. */
function assertIsSheet(items: Items, path: string): void {
  if (items.count > 0 && !isJsonArray(items)) return;
  const message =
    items.count === 0
      ? `${path} has no items; add a line for each, below the header if it is a table.`
      : `${path} is a JSON array, but needs one item on each line; convert it with jq -r '.[]'.`;
  throw new BlanketError("FIELD_INVALID", message, { path });
}

/** A column such as BASH_ENV would let a restricted token run its own code. */
function assertColumnsAllowed(items: Items, path: string, allowed: readonly string[]): void {
  const columns = Object.keys(items.count === 0 ? {} : items.at(0).variables);
  const variable = columns.find((name) => !allowed.includes(name));
  if (variable === undefined) return;
  const message = `with a restricted token, ${path} cannot have the column ${variable}; remove it, or declare it in the workflow's file.`;
  throw new BlanketError("SCOPE_EXCEEDED", message, { variable });
}

async function matchFiles(deps: PlansDeps, of: StepOf, { files }: Source<"glob">): Promise<Items> {
  const glob = filledWhole("each.files", files, stepVariables(of.group.decided.spec, of.step));
  const paths: (readonly string[])[] = [];
  for (const upload of await filesOf(deps, of)) {
    if (upload.unpack) await requireBlob(deps, upload, upload.path);
    const entries = upload.unpack ? await entriesOf(deps, upload) : [{ path: "" }];
    const root = upload.path === "." ? "" : upload.path;
    paths.push(entries.map(({ path }) => [root, path].filter(Boolean).join("/")));
  }
  const items = (await matchPaths(glob, paths.flat().filter(Boolean))).map(asArgument);
  if (items.length > 0) return inlineItems({ kind: "list", items });
  const message = `no file of the run matches ${glob}; upload some with -f, or list them in files_to_include.`;
  throw new BlanketError("FILE_UNKNOWN", message, { path: glob });
}

/** A value with line breaks has an item on each line. */
function splitVariable({ group, step }: StepOf, { name }: Source<"variable">): Items {
  const variables = stepVariables(group.decided.spec, step);
  assertDefined("each.variable", [name], variables);
  const value = variables[name] ?? "";
  const items = value.split(value.includes("\n") ? /\r?\n/ : /[\s,]+/).filter(Boolean);
  return inlineItems({ kind: "list", items });
}
