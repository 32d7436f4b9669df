// Ties a plan to one version of its files, and adds what only nodes with `pipelines` understand.

import { type Canonical, canonicalText } from "../../core/canonical.ts";
import { imageFor } from "../../core/driver/choice.ts";
import { BlanketError } from "../../core/errors.ts";
import { pipelinesFeature, preciseRetriesFeature } from "../../core/features.ts";
import { headerNames } from "../../core/group/header-names.ts";
import { hasIndex, namesIndex } from "../../core/group/names-index.ts";
import type { Plan, PlanStep } from "../../core/group/plan.ts";
import { filesOfSteps, textOf } from "../../core/group/step-text.ts";
import type { NodeId } from "../../core/ids.ts";
import { listedData } from "../../core/spec/array.ts";
import { dataContents } from "../../core/spec/data-use.ts";
import { type FileReference, formatFileList, undated } from "../../core/spec/file-reference.ts";
import { isInputFile, planPath } from "../../core/spec/group-files.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { WorkflowSpec } from "../../core/spec/progress.ts";
import { requiring } from "../../core/spec/spec.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { mergedEnvironment } from "../../core/task-type/environment.ts";
import type { Step, TaskType } from "../../core/task-type/task-type.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { storeText } from "../files/blob-text.ts";
import { callNode } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Pin, TypeVersions } from "../replica/type-versions.ts";
import { assertSheetsAreClear } from "./ambiguity.ts";
import { optionsForSteps, type Run, type StepInRun } from "./plan-step.ts";
import { assertUsedFiles } from "./plan-uses.ts";

export interface PinPlanDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly replica: Replica;
  readonly typeVersions: TypeVersions;
}

interface Pinned {
  readonly plan: Plan;
  /** The definitions and included files of its types, which the run keeps. */
  readonly kept: readonly FileReference[];
  readonly workflow: Omit<WorkflowSpec, "plan" | "steps">;
}

/** More kept files go into a list, so that a spec stays small. */
const keptFilesMax = 2;

/** The current versions of a workflow and of the types that its steps name. */
export type Pins = ReadonlyMap<string, Pin | undefined>;

/** A type that only other nodes have is fetched, so that every node computes the same digests. */
export async function pinsFor(deps: PinPlanDeps, { name, steps = [] }: TaskType): Promise<Pins> {
  const names = [name, ...steps.flatMap(({ work }) => (work.kind === "type" ? work.name : []))];
  const pins = new Map([...new Set(names)].map((each) => [each, deps.typeVersions.pinOf(each)]));
  for (const [type, pin] of pins) {
    const node = pin ? undefined : nodeWithType(deps, type);
    const { entry } = node ? await callNode(deps, node, { kind: "type", name: type }, "type") : {};
    if (entry === undefined) continue;
    const parsed = deps.ports.types.parse(type, JSON.stringify(entry.document), "json");
    pins.set(type, { entry: { ...parsed, ...entry }, version: `file:${entry.digest}` });
  }
  return pins;
}

/** A live node that has the task type, if this node does not. */
export function nodeWithType({ ports, members }: PinPlanDeps, type: string): NodeId | undefined {
  if (members.isAlone() || ports.types.lookup(type) !== undefined) return undefined;
  return members.others().find((id) => members.find(id)?.member.types[type] !== undefined);
}

export async function pinPlan(
  deps: PinPlanDeps,
  run: Run,
  pins: Pins,
  steps: readonly (readonly [StepInRun, PlanStep])[],
): Promise<Pinned> {
  const { type, submission } = run;
  const { includes, tracked } = await includesOfRun(deps, run, pins.get(type.name));
  const withoutCwd = steps.flatMap(([{ step }, { spec }]) => (spec.cwd === undefined ? step : []));
  await assertUsedFiles(deps, run, withoutCwd, includes);
  const uploads = undated(submission.files).filter((file) => !isInputFile(file));
  const ofTargets = await includesOfTargets(deps, type, pins);
  const texts = steps.map(([{ step, target }]) => textOf(step, target));
  const variables = mergedEnvironment(type, submission.environment);
  const declared = steps.map(([{ step }]) => step);
  const stepFiles = filesOfSteps(declared, texts, [...tracked, ...uploads], variables);
  const numbers = new Map(steps.map(([{ step }], number) => [step.name, number]));
  const typeOf = (name: string) => (pins.get(name)?.entry ?? deps.ports.types.lookup(name))?.type;
  const ignoresIndex = (step: Step) =>
    step.items !== undefined && !hasIndex(variables) && !namesIndex(step, typeOf);
  const linked = steps.map(([inRun, planned], number): PlanStep => {
    const { step, target } = inRun;
    const { entry, version: typeVersion = "" } = pins.get(planned.spec.type) ?? {};
    const own = (target && (step.uses ? ofTargets.get(target.name) : entry?.includes)) ?? [];
    // A retry compares the files of `uses` by their content.
    const used = step.uses ? own : [...(stepFiles[number] ?? []), ...own];
    const spec = planned.spec.workflow ? planned.spec : { ...planned.spec, typeVersion };
    const definition = definitionOf(inRun, planned, used);
    return {
      ...planned,
      ...controlsOf(run, inRun, (name) => numbers.get(name) ?? 0),
      ...((takesFiles(step) || step.uses || number === 0) && { includes }),
      digest: deps.ports.hash(canonicalText(definition)),
      parts: partsOf(deps, definition),
      spec: step.uses
        ? requiring({ ...spec, usesOnly: true, files: own }, preciseRetriesFeature)
        : spec,
      ...(ignoresIndex(inRun.step) && { ignoresIndex: true }),
      ...headerOf(run, step, steps, typeOf),
    };
  });
  await assertSheetsAreClear(deps, run, linked, includes);
  const plan = withSensorsPlaced(linked, run);
  const parts = plan.map(({ name, digest, spec, items }) => [
    name,
    digest,
    spec.workflow?.digest,
    items,
  ]);
  const workflow = {
    digest: deps.ports.hash(JSON.stringify(parts) + canonicalText([...includes, ...uploads])),
    given: { ...optionsForSteps(submission), tags: submission.tags },
    ...(type.runTimeoutMs !== undefined && { timeoutMs: type.runTimeoutMs }),
    ...(type.maxRuns !== undefined && { maxRuns: type.maxRuns }),
  };
  return {
    plan,
    workflow,
    kept: await keep(deps, [...pins.values()], [...includes, ...[...ofTargets.values()].flat()]),
  };
}

function headerOf(
  { type, context }: Run,
  step: Step,
  steps: readonly (readonly [StepInRun, PlanStep])[],
  typeOf: (name: string) => TaskType | undefined,
): Pick<PlanStep, "headerNames"> {
  if (step.items === undefined) return {};
  const followers = steps.flatMap(([other]) => (other.follows.includes(step) ? other.step : []));
  const isStored = !isSubmittedType(type.name) || context.isScheduled === true;
  const names = headerNames(step, { followers, typeOf, isStored });
  return names ? { headerNames: names } : {};
}

function takesFiles({ items }: Step): boolean {
  return items?.kind === "sheet" || items?.kind === "glob";
}

/**
 * The files that a node's own type includes are stored only if they may hold items, or for `uses`.
 * The steps without `uses` depend on those that are `tracked`, which need only be hashed.
 */
async function includesOfRun(deps: PinPlanDeps, run: Run, pin: Pin | undefined) {
  const { steps = [] } = run.type;
  const isStored =
    pin?.entry.includes !== undefined || steps.some((step) => takesFiles(step) || step.uses);
  const includes = isStored ? await storedIncludes(deps, pin?.entry) : [];
  return { includes, tracked: isStored ? includes : await hashedIncludes(deps, pin) };
}

async function hashedIncludes({ ports }: PinPlanDeps, pin: Pin | undefined) {
  const { name = "", type, configFile = "" } = pin?.entry ?? {};
  if (!type?.filesToInclude.length || ports.types.lookup(name) === undefined) return [];
  return ports.files.hashIncludes(directoryOf(configFile), type.filesToInclude);
}

function directoryOf(file: string): string {
  return file.slice(0, file.lastIndexOf("/"));
}

/** A type's included files are part of its command, so a step with `uses` gets them too. */
async function includesOfTargets(deps: PinPlanDeps, { steps = [] }: TaskType, pins: Pins) {
  const names = steps.flatMap(({ work, uses }) => (uses && work.kind === "type" ? work.name : []));
  const includes = new Map<string, readonly FileReference[]>();
  for (const pin of [...new Set(names)].map((name) => pins.get(name))) {
    if (pin && !pin.entry.type?.steps)
      includes.set(pin.entry.name, await storedIncludes(deps, pin.entry));
  }
  return includes;
}

/** @throws TYPE_INVALID if only another node has the files, FILE_UNKNOWN */
export async function storedIncludes(
  { ports }: Pick<PinPlanDeps, "ports">,
  entry: TypeEntry | undefined,
): Promise<readonly FileReference[]> {
  const { name = "", type, includes, configFile = "" } = entry ?? {};
  if (includes !== undefined || !type?.filesToInclude.length) return includes ?? [];
  if (ports.types.lookup(name) === undefined) {
    const message = `a step with uses runs ${name}, whose included files are only on another node; \`blanket apply\` that type, or remove uses.`;
    throw new BlanketError("TYPE_INVALID", message, { type: name });
  }
  return ports.files.storeIncludes(directoryOf(configFile), type.filesToInclude);
}

function controlsOf(
  { type, submission: { stdin } }: Run,
  { step, follows, reads, reliesOn }: StepInRun,
  numberOf: (name: string) => number,
): Partial<PlanStep> {
  const { allowsFailure, onlyIf, approve, itemName, templates, sameNodeAs, items, uses } = step;
  const readsVariables = uses ?? onlyIf ?? approve ?? templates ?? (takesFiles(step) || undefined);
  const numbers = (steps: readonly Step[]) =>
    steps.length > 0 ? steps.map(({ name }) => numberOf(name)) : undefined;
  const optional = {
    uses: uses && stdin !== undefined ? { ...uses, files: [...uses.files, stdin] } : uses,
    allowsFailure,
    onlyIf,
    approve,
    itemName,
    templates,
    sameNodeAs: sameNodeAs && numberOf(sameNodeAs),
    follows: numbers(follows),
    reads: numbers(reads),
    reliesOn: numbers(reliesOn),
    defaults: readsVariables || items?.kind === "variable" ? defaultsOf(type, step) : undefined,
  };
  return Object.fromEntries(Object.entries(optional).filter(([, value]) => value !== undefined));
}

function defaultsOf(workflow: TaskType, { work, templates = {} }: Step) {
  const own = work.kind === "type" ? work.overrides.environment : mergedEnvironment(work.type, {});
  const plain = Object.entries(own).filter(([name]) => !Object.hasOwn(templates, name));
  return { ...mergedEnvironment(workflow, {}), ...Object.fromEntries(plain) };
}

/**
 * All that could change a step's result. Limits, retries and placement are left out, so that
 * raising one repeats nothing. A nested workflow has its own digest for its steps and files.
 */
function definitionOf(
  { step, target }: StepInRun,
  { spec, items: planned }: PlanStep,
  files: readonly FileReference[],
) {
  const { needs, condition, onlyIf, templates, itemName, sameNodeAs, items, gang, work } = step;
  const source = items && ("step" in items ? items : "items");
  const wiring = { needs: needs.toSorted(), condition, onlyIf, templates, itemName, sameNodeAs };
  const { type: name, environment, cwd, stdin, outputs, creates } = spec;
  const own = {
    ...wiring,
    uses: step.uses,
    source,
    gang,
    // Another size leaves the batches that have succeeded alone.
    batch: step.batch === undefined ? undefined : true,
    name,
    environment,
    cwd,
    stdin,
    outputs,
    creates,
  };
  if (spec.workflow !== undefined) return { ...own, files: undefined, command: undefined };
  const type = work.kind === "inline" ? work.type : target;
  const command = type && {
    text: type.command.source,
    executor: type.executor,
    isStrictShell: type.isStrictShell,
    defaults: mergedEnvironment(type, {}),
    secrets: type.secrets,
    image: imageFor(type, spec),
  };
  return { ...own, files, command, data: dataContents(spec.data, listedData(planned)) };
}

/** By the names that a user knows. */
function partsOf({ ports }: PinPlanDeps, definition: ReturnType<typeof definitionOf>) {
  const { command, environment, templates, files = [], ...own } = definition;
  const { condition, onlyIf, itemName, sameNodeAs, source, name, ...keys } = own;
  const variables = Object.entries({ ...command?.defaults, ...environment, ...templates });
  const uploads = Map.groupBy(files, ({ path }) => `/${path}`);
  const parts: Record<string, Canonical | undefined> = {
    ...keys,
    if: condition,
    only_if: onlyIf,
    as: itemName,
    same_node_as: sameNodeAs,
    each: source,
    type: name,
    command: command?.text,
    executor: command?.executor,
    strict_shell: command?.isStrictShell,
    secrets: command?.secrets,
    "container.image": command?.image,
    ...Object.fromEntries(variables.map(([variable, value]) => [`$${variable}`, value])),
    ...Object.fromEntries(uploads),
  };
  return Object.fromEntries(
    Object.entries(parts).flatMap(([part, value]) =>
      value === undefined ? [] : [[part, ports.hash(canonicalText(value)).slice(0, 8)]],
    ),
  );
}

/** A sensor checks on the nodes that can run its work, and the work stays where it succeeded. */
function withSensorsPlaced(steps: Plan, { type }: Run): Plan {
  const plan = [...steps];
  for (const [number, step] of steps.entries()) {
    const host = step.sameNodeAs === undefined ? undefined : steps[step.sameNodeAs];
    if (host !== undefined && isGroup(host.spec)) {
      const message = `step ${step.name} of ${type.name}: ${host.name} runs the workflow ${host.spec.type}, so it has no one node; remove same_node_as.`;
      throw new BlanketError("TYPE_INVALID", message, { type: type.name, step: step.name });
    }
    const { sensor = -1 } = step;
    const check = steps[sensor];
    if (check === undefined || step.spec.array !== undefined) continue;
    plan[number] = { sameNodeAs: sensor, ...step };
    const { fileVersion: _version, ...checksFor } = needsOf(step.spec);
    const spec = requiring({ ...check.spec, checksFor }, pipelinesFeature);
    plan[sensor] = { ...check, spec };
  }
  return plan;
}

async function keep(
  { ports }: PinPlanDeps,
  pins: readonly (Pin | undefined)[],
  includes: readonly FileReference[],
): Promise<readonly FileReference[]> {
  const blobs = [
    ...includes,
    ...pins.flatMap((pin) => (pin?.definition && pin.entry.includes) || []),
  ];
  const sizes = new Map(blobs.map(({ sha256, sizeBytes }) => [sha256, sizeBytes]));
  for (const definition of pins.flatMap((pin) => pin?.definition ?? [])) {
    const sha256 = ports.hash(definition);
    const sizeBytes = await ports.files.keepBlob(sha256);
    sizes.set(sha256, sizeBytes ?? (await storeText(ports, definition)).sizeBytes);
  }
  const files = [...sizes].map(([sha256, sizeBytes]) => ({
    path: planPath(sha256),
    sha256,
    sizeBytes,
  }));
  if (files.length <= keptFilesMax) return files;
  const { sha256, sizeBytes } = await storeText(ports, formatFileList(files));
  return [{ path: planPath(sha256), sha256, sizeBytes, isList: true }];
}
