import { canonicalBytes } from "../../core/canonical.ts";
import { BlanketError } from "../../core/errors.ts";
import { isGroup, variablePrefix } from "../../core/group/plan.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { outputsOf } from "../../core/output/referenced-files.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { formatFileList, type FileReference } from "../../core/task/file-reference.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { storeText } from "../files/blob-text.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import { lagging } from "./availability.ts";
import { currentRows, type StepOf, successfulRows } from "./member-rows.ts";
import type { Plans, PlansDeps } from "./plans.ts";

export interface InputsDeps extends PlansDeps {
  readonly plans: Plans;
}

/** The outputs and results of ended tasks, in the form in which a dependent gets them. */
export interface Inputs {
  readonly files: readonly FileReference[];
  readonly variables: Environment;
}

/** More outputs go into a list, so that a spec stays small. */
const inlineFilesMax = 4;

export function joinInputs(all: readonly Inputs[]): Inputs {
  return {
    files: all.flatMap(({ files }) => files),
    variables: Object.fromEntries(all.flatMap(({ variables }) => Object.entries(variables))),
  };
}

/** Puts the files into the directory `name`, and prefixes the variables with it. */
export function named(name: string, { files, variables }: Inputs): Inputs {
  const prefix = variablePrefix(name);
  return {
    files: below(name, files),
    variables: Object.fromEntries(
      Object.entries(variables).map(([key, value]) => [prefix + key, value]),
    ),
  };
}

function below(directory: string, files: readonly FileReference[]): readonly FileReference[] {
  return files.map((file) => ({
    ...file,
    path: file.path === "." ? directory : `${directory}/${file.path}`,
  }));
}

/** The data of an ended task, or of all members of a group. @throws NODE_SYNCING, NODE_AWAY */
export async function inputsFrom(deps: InputsDeps, record: TaskRecord): Promise<Inputs> {
  const { spec } = record.decided;
  if (isGroup(spec)) {
    const all: Inputs[] = [];
    for (const [number, step] of spec.progress ? (await deps.plans.of(spec)).entries() : []) {
      all.push(await inputsFromStep(deps, { group: record, number, step }));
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
  };
}

/**
 * An array passes on only the files of its members, because their results would have equal names.
 */
export async function inputsFromStep(deps: InputsDeps, of: StepOf): Promise<Inputs> {
  const { replica } = deps;
  const { name, items, spec } = of.step;
  if (items !== undefined && spec.outputs === undefined && !isGroup(spec)) return joinInputs([]);
  const successful = successfulRows(replica, of);
  // A step that failed has no outputs, but its results may say why.
  const rows =
    items === undefined && successful.length === 0 ? currentRows(replica, of) : successful;
  const all: Inputs[] =
    items !== undefined && rows.length === 0 ? [await emptyDirectory(deps, of)] : [];
  for (const row of rows) {
    const record = await replica.fetch(row.id);
    if (record === undefined) throw lagging(`the member ${row.id}`);
    const own = await inputsFrom(deps, record);
    const index = record.decided.spec.member?.index;
    all.push(index === undefined ? own : { files: below(String(index), own.files), variables: {} });
  }
  return name === "" ? joinInputs(all) : named(name, joinInputs(all));
}

/** A tar file ends with two blocks of zeros. */
const emptyTar = "\0".repeat(1_024);

/** A join finds the directory of an array even if no member has succeeded. @throws NODE_AWAY */
async function emptyDirectory(deps: InputsDeps, { group }: StepOf): Promise<Inputs> {
  const { sha256, sizeBytes } = await storeText(deps.ports, emptyTar);
  const files = [{ path: ".", sha256, sizeBytes, unpack: true }] as const;
  const voters = deps.members.votersFor(group.id, {}, new Set());
  if (await replicateBlobs(deps, voters, files)) return { files, variables: {} };
  throw new BlanketError("NODE_AWAY", "an input could not be copied to a quorum.");
}

/**
 * Places the files under `inputs/`, in a list on a quorum of `voters` if there are many.
 * @throws NODE_AWAY, SPEC_TOO_LARGE
 */
export async function placeInputs(
  deps: InputsDeps,
  inputs: Inputs,
  voters: readonly NodeId[],
): Promise<Inputs> {
  const { variables } = inputs;
  assertInheritable(variables);
  const files = below("inputs", inputs.files);
  if (files.length <= inlineFilesMax) return { files, variables };
  const { sha256, sizeBytes } = await storeText(deps.ports, formatFileList(files));
  const list = { path: "inputs", sha256, sizeBytes };
  // Copied as a plain file, because the outputs that it lists are on two nodes already.
  if (await replicateBlobs(deps, voters, [list]))
    return { files: [{ ...list, isList: true }], variables };
  throw new BlanketError("NODE_AWAY", "a list of inputs could not be copied to a quorum.");
}

/** @throws SPEC_TOO_LARGE */
export function assertInheritable(variables: Environment): void {
  if (canonicalBytes(variables).length <= limits.inheritedBytesMax) return;
  throw new BlanketError(
    "SPEC_TOO_LARGE",
    `the results that it would inherit exceed ${limits.inheritedBytesMax / 1_024} KiB; pass large values as outputs.`,
  );
}
