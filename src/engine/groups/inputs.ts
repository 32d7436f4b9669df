import { canonicalBytes } from "../../core/canonical.ts";
import { BlanketError } from "../../core/errors.ts";
import { type Plan, variablePrefix } from "../../core/group/plan.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { outputsOf } from "../../core/output/referenced-files.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { formatFileList, type FileReference } from "../../core/spec/file-reference.ts";
import { inputsDirectory, tablesDirectory } from "../../core/spec/group-files.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { outcomeCause } from "../../core/task/cause-of.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import { chunksOf } from "../base/chunks.ts";
import { storeText } from "../files/blob-text.ts";
import { tarEndBytes } from "../files/fetch-slice.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import { lagging } from "./availability.ts";
import { currentRows, indexOf, type StepOf, successfulRows } from "./member-rows.ts";
import { membersTable, endsOf } from "./members-table.ts";
import { packedData } from "./packs/data.ts";
import type { Plans, PlansDeps } from "./plans.ts";

export interface InputsDeps extends PlansDeps {
  readonly plans: Plans;
}

/** The outputs and results of ended tasks, in the form in which a dependent gets them. */
export interface Inputs {
  readonly files: readonly FileReference[];
  readonly variables: Environment;
  /** The tables of the arrays among them. The path `a/b/csv` is that of the file `a/b.csv`. */
  readonly tables?: readonly FileReference[];
  /** Set if a task had `creates`, and so has no data: its reason. */
  readonly skipped?: string | undefined;
}

/** More outputs go into a list, so that a spec stays small. */
const inlineFilesMax = 4;

export function joinInputs(all: readonly Inputs[]): Inputs {
  return {
    files: all.flatMap(({ files }) => files),
    variables: Object.fromEntries(all.flatMap(({ variables }) => Object.entries(variables))),
    tables: all.flatMap(({ tables = [] }) => tables),
  };
}

/** Puts the files into the directory `name`, and prefixes the variables with it. */
export function named(name: string, { files, variables, tables = [], skipped }: Inputs): Inputs {
  const prefix = variablePrefix(name);
  return {
    files: below(name, files),
    variables: Object.fromEntries(
      Object.entries(variables).map(([key, value]) => [prefix + key, value]),
    ),
    tables: below(name, tables),
    skipped,
  };
}

export function below(
  directory: string,
  files: readonly FileReference[],
): readonly FileReference[] {
  return files.map((file) => ({
    ...file,
    path: file.path === "." ? directory : `${directory}/${file.path}`,
  }));
}

/** The data of an ended task, or of all members of a group. @throws NODE_SYNCING, NODE_AWAY */
export async function inputsFrom(deps: InputsDeps, record: TaskRecord): Promise<Inputs> {
  const { spec } = record.decided;
  if (isGroup(spec)) {
    const plan = spec.progress ? await deps.plans.of(spec) : [];
    const all: Inputs[] = [];
    for (const [number, step] of plan.entries()) {
      all.push(await inputsFromStep(deps, { group: record, number, step }, plan));
    }
    return joinInputs(all);
  }
  const outputs = outputsOf(record);
  const outcome = finalOutcome(record);
  return {
    files: outputs
      ? [{ path: ".", sha256: outputs.sha256, sizeBytes: outputs.sizeBytes, unpack: true }]
      : [],
    variables: outcome?.result ?? {},
    skipped: outcome && outcomeCause(outcome) === "already-exists" ? outcome.reason : undefined,
  };
}

/** @throws NODE_SYNCING, NODE_AWAY */
export async function inputsFromMember(deps: InputsDeps, id: TaskId): Promise<Inputs> {
  const record = await deps.replica.fetch(id);
  if (record === undefined) throw lagging(`the member ${id}`);
  return inputsFrom(deps, record);
}

export async function inputsFromStep(deps: InputsDeps, of: StepOf, plan: Plan): Promise<Inputs> {
  const { replica } = deps;
  const { name, items } = of.step;
  if (items !== undefined) {
    const inputs = await inputsFromArray(deps, of, plan);
    return name === "" ? inputs : named(name, inputs);
  }
  // A step that failed has no outputs, but its results may say why.
  const row = successfulRows(replica, of)[0] ?? currentRows(replica, of)[0];
  return named(name, row ? await inputsFromMember(deps, row.id) : joinInputs([]));
}

/** The results of its members would have equal names, so they are only in its table. */
async function inputsFromArray(deps: InputsDeps, of: StepOf, plan: Plan): Promise<Inputs> {
  const { spec } = of.step;
  const hasFiles = spec.outputs !== undefined || isGroup(spec);
  const data = await (of.step.pack ? packedData(deps, of, plan) : memberData(deps, of));
  const { ends, files, ...rest } = data;
  const isEmpty = hasFiles && ![...ends.values()].some(({ state }) => state === "SUCCESS");
  const directory = isEmpty ? await emptyDirectory(deps, of) : files;
  const tables: FileReference[] = [];
  for (const [path, text] of Object.entries(await membersTable(deps, of, plan, ends))) {
    const { sha256, sizeBytes } = await storeText(deps.ports, text);
    tables.push({ path, sha256, sizeBytes });
  }
  return { ...rest, files: directory, variables: {}, tables };
}

async function memberData(deps: InputsDeps, of: StepOf) {
  const rows = successfulRows(deps.replica, of);
  const files: (readonly FileReference[])[] = [];
  const results = new Map<number, Environment>();
  let skipped: string | undefined;
  for (const row of rows) {
    const own = await inputsFromMember(deps, row.id);
    files.push(below(String(indexOf(of, row)), own.files));
    results.set(indexOf(of, row), own.variables);
    skipped ??= own.skipped;
  }
  return { files: files.flat(), ends: await endsOf(deps, of, results), skipped };
}

/** A join finds the directory of an array even if no member has succeeded. @throws NODE_AWAY */
async function emptyDirectory(deps: InputsDeps, { group }: StepOf): Promise<Inputs["files"]> {
  const { sha256, sizeBytes } = await storeText(deps.ports, "\0".repeat(tarEndBytes));
  const files = [{ path: ".", sha256, sizeBytes, unpack: true }] as const;
  if (await replicateBlobs(deps, deps.members.votersFor(group.id, {}, new Set()), files))
    return files;
  throw new BlanketError("NODE_AWAY", "an input could not be copied to a quorum.");
}

/**
 * Places the files under `inputs/`, in a list if there are many. That and the tables are copied to
 * a quorum of `voters`. @throws NODE_AWAY, SPEC_TOO_LARGE
 */
export async function placeInputs(
  deps: InputsDeps,
  inputs: Inputs,
  voters: readonly NodeId[],
): Promise<Inputs> {
  const { variables, tables = [] } = inputs;
  assertInheritable(variables);
  const made = tables.map((file) => ({ ...file, path: tablePath(file) }));
  const files = [...below(inputsDirectory, inputs.files), ...made];
  await copyToQuorum(deps, made, voters);
  const isMany = Math.max(inputs.files.length, tables.length) > inlineFilesMax;
  return { files: isMany ? await listed(deps, inputsDirectory, files, voters) : files, variables };
}

/** For uploads of a run. @throws NODE_AWAY */
export async function listedIfMany(
  deps: InputsDeps,
  files: Inputs["files"],
  voters: readonly NodeId[],
) {
  return files.length > inlineFilesMax ? listed(deps, ".", files, voters) : files;
}

async function listed(
  deps: InputsDeps,
  path: string,
  files: Inputs["files"],
  voters: readonly NodeId[],
): Promise<Inputs["files"]> {
  const { sha256, sizeBytes } = await storeText(deps.ports, formatFileList(files));
  // Copied as a plain file, because the files that it lists are on two nodes already.
  await copyToQuorum(deps, [{ path, sha256, sizeBytes }], voters);
  return [{ path, sha256, sizeBytes, isList: true }];
}

/** @throws NODE_AWAY */
export async function copyToQuorum(
  deps: InputsDeps,
  files: Inputs["files"],
  voters: readonly NodeId[],
) {
  for (const batch of chunksOf(files, limits.uploadFilesMax)) {
    if (!(await replicateBlobs(deps, voters, batch)))
      throw new BlanketError("NODE_AWAY", "a list of inputs could not be copied to a quorum.");
  }
}

function tablePath({ path }: FileReference): string {
  return `${tablesDirectory}/${path.replace(/\/(?=\w+$)/, ".")}`;
}

/** @throws SPEC_TOO_LARGE */
export function assertInheritable(variables: Environment): void {
  if (canonicalBytes(variables).length <= limits.inheritedBytesMax) return;
  throw new BlanketError(
    "SPEC_TOO_LARGE",
    `the results that it would inherit exceed ${limits.inheritedBytesMax / 1_024} KiB; pass large values as outputs.`,
  );
}
