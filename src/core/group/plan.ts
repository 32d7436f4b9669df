import { BlanketError } from "../errors.ts";
import type { ArrayLimits, ArraySpec, StepItems } from "../spec/array.ts";
import type { StepCondition } from "../spec/dependency.ts";
import { type FileReference, type ListedUpload, listedUploads } from "../spec/file-reference.ts";
import { noRetry, type TaskSpec } from "../spec/spec.ts";
import { isSubmittedType, isFilePart } from "../spec/submitted-file.ts";
import { memberFields, pickUserFields } from "../spec/user-fields.ts";
import type { Environment } from "../task-type/environment.ts";
import type { StepControls } from "../task-type/step-controls.ts";
import type { Renumbering } from "./moves.ts";

/** A step with its task type resolved. Steps refer to each other by their number in the plan. */
export interface PlanStep extends ArrayLimits, StepControls {
  /** Empty in the single step of an array. */
  readonly name: string;
  readonly needs: readonly number[];
  readonly condition: StepCondition;
  /** A further step that must succeed first. */
  readonly sensor?: number;
  readonly items?: ArraySpec["items"] | StepItems<number>;
  /** The spec of its members, without the group's variables and uploads. */
  readonly spec: TaskSpec;
  /** With `uses` or a strict type: the only variables of the group that its members get. */
  readonly declared?: readonly string[];
  /** Changes with anything that could change its result, except variables and items. */
  readonly digest?: string;
  /** A short hash of each key, `$VARIABLE` and `/file` in `digest`, to name what has changed. */
  readonly parts?: Readonly<Record<string, string>>;
  /** The arrays whose members it waits for one by one: the one that it follows, and so on. */
  readonly follows?: readonly number[];
  /** The steps above it whose results or files it names. */
  readonly reads?: readonly number[];
  /** Those of them that `creates` may skip, although it has no other value for what it names. */
  readonly reliesOn?: readonly number[];
  /** It runs on the node that ran this step. */
  readonly sameNodeAs?: number;
  /** The defaults of its variables, if it has a key that reads them. */
  readonly defaults?: Environment;
  /** The workflow's included files, in the first step and wherever items or `uses` need them. */
  readonly includes?: readonly FileReference[];
  /** Set in an array whose text does not name `BLANKET_INDEX`. Its members can change places. */
  readonly ignoresIndex?: true;
  /** Oldest first. They belong to one run, so they are added when the plan is read. */
  readonly renumberings?: readonly Renumbering[];
}

/**
 * The steps of a group, each after those that it needs. A workflow's plan is fixed at submission
 * and stored as a blob, so a run does not depend on the node that accepted it.
 */
export type Plan = readonly PlanStep[];

const ownDirectory = ".blanket/";
const planDirectory = `${ownDirectory}plans/`;

/** Where a group keeps its items among its files. */
export const itemsPath = `${ownDirectory}items`;

export function planPath(sha256: string): string {
  return planDirectory + sha256;
}

export function isPlanFile({ path }: Pick<FileReference, "path">): boolean {
  return path.startsWith(planDirectory);
}

/** Whether the file is one that a group keeps for itself, and not an upload for its members. */
export function isGroupFile(file: Pick<FileReference, "path">): boolean {
  return file.path === itemsPath || isPlanFile(file);
}

/**
 * Nodes trust these files: a plan says as whom a step runs, and items name stored content.
 * @throws FIELD_INVALID
 */
export function assertNoGroupFile(paths: readonly string[]): void {
  const reserved = paths.find((path) => isGroupFile({ path }));
  if (reserved === undefined) return;
  const message = `a group uses the path ${reserved} itself; upload the file under another name.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "array" });
}

/** The directory with the files of dependencies, and the one with the tables of their members. */
export const inputsDirectory = "inputs";
export const tablesDirectory = "blanket.inputs";

export function isInputFile({ path }: FileReference): boolean {
  return [inputsDirectory, tablesDirectory].includes(path.split("/", 1)[0] ?? "");
}

/** An upload of a run, as opposed to its own files and the outputs of what it waited for. */
export function isRunFile({ type, after, member }: TaskSpec, file: FileReference): boolean {
  if (file.isEnvironment || (isSubmittedType(type) && isFilePart(file))) return false;
  return !isGroupFile(file) && !((after ?? member) !== undefined && isInputFile(file));
}

export function isGroup({ array, workflow }: TaskSpec): boolean {
  return array !== undefined || workflow !== undefined;
}

export function isPack({ member }: TaskSpec): boolean {
  return member?.pack !== undefined;
}

/** A task's files, without its sealed environment and those that a group keeps for itself. */
export function uploadsOf(spec: TaskSpec): readonly ListedUpload[] {
  return listedUploads(
    spec.files.filter((file) => !file.isEnvironment && !(isGroup(spec) && isGroupFile(file))),
  );
}

/** An array is a plan of one step, whose members are copies of the group. */
export function arrayPlan(group: TaskSpec, { total: _total, isGang, ...array }: ArraySpec): Plan {
  const { type, priority, onLost, retry, retention, submittedBy, workflow, requires } = group;
  const spec = {
    ...pickUserFields(group, memberFields),
    type,
    priority,
    onLost,
    retry,
    ...(retention && { retention }),
    ...(workflow && { workflow }),
    ...(requires && { requires }),
    ...(group.concurrency && { concurrency: group.concurrency }),
    ...(group.cleanup && { cleanup: group.cleanup }),
    ...(group.step !== undefined && { step: group.step }),
    ...(group.typeVersion !== undefined && { typeVersion: group.typeVersion }),
    ...(group.usesOnly && { usesOnly: true as const }),
    ...(group.optionalOutputs && { optionalOutputs: group.optionalOutputs }),
    submittedBy,
    environment: {},
    tags: [],
    files: [],
  };
  // A gang is retried as a whole.
  const own = isGang ? { ...spec, retry: noRetry, retries: 0 } : spec;
  return [{ ...array, name: "", needs: [], condition: "success", spec: own }];
}

/** The prefix of the variables that carry the results of a step or dependency. */
export function variablePrefix(name: string): string {
  const prefix = `${name.toUpperCase().replaceAll(/[^A-Z0-9]/g, "_")}_`;
  // `BLANKET_` variables are the node's own.
  return /^(\d|BLANKET_)/.test(prefix) ? `_${prefix}` : prefix;
}
