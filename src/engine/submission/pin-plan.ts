// Ties a plan to one version of its files, and adds what only nodes with `pipelines` understand.

import { canonicalText } from "../../core/canonical.ts";
import { imageFor } from "../../core/driver/choice.ts";
import { BlanketError } from "../../core/errors.ts";
import { pipelinesFeature } from "../../core/features.ts";
import { hasIndex, namesIndex } from "../../core/group/names-index.ts";
import { isGroup, isInputFile, type Plan, planPath, type PlanStep } from "../../core/group/plan.ts";
import type { WorkflowSpec } from "../../core/group/progress.ts";
import { filesOfSteps, textOf } from "../../core/group/step-text.ts";
import type { NodeId } from "../../core/ids.ts";
import { needsOf } from "../../core/placement/eligible.ts";
import { mergedEnvironment } from "../../core/task-type/environment.ts";
import type { Step, TaskType } from "../../core/task-type/task-type.ts";
import { type FileReference, formatFileList, undated } from "../../core/task/file-reference.ts";
import { requiring } from "../../core/task/spec.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { storeText } from "../files/blob-text.ts";
import { callNode } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";
import type { Pin, TypeVersions } from "../replica/type-versions.ts";
import { optionsForSteps, type Run, type StepInRun } from "./plan-step.ts";

export interface PinPlanDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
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
  const includes = await includesOf(deps, run, pins.get(type.name));
  const files = [...includes, ...undated(submission.files).filter((file) => !isInputFile(file))];
  const texts = steps.map(([{ step, target }]) => textOf(step, target));
  const variables = mergedEnvironment(type, submission.environment);
  const declared = steps.map(([{ step }]) => step);
  const stepFiles = filesOfSteps(declared, texts, files, variables);
  const numbers = new Map(steps.map(([{ step }], number) => [step.name, number]));
  const typeOf = (name: string) => (pins.get(name)?.entry ?? deps.ports.types.lookup(name))?.type;
  const ignoresIndex = (step: Step) =>
    step.items !== undefined && !hasIndex(variables) && !namesIndex(step, typeOf);
  const linked = steps.map(([inRun, planned], number): PlanStep => {
    const { spec } = planned;
    const { entry, version: typeVersion = "" } = pins.get(spec.type) ?? {};
    const used = [...(stepFiles[number] ?? []), ...((inRun.target && entry?.includes) ?? [])];
    return {
      ...planned,
      ...controlsOf(run, inRun, (name) => numbers.get(name) ?? 0),
      ...(takesFiles(inRun.step) && { includes }),
      ...(ignoresIndex(inRun.step) && { ignoresIndex: true }),
      digest: deps.ports.hash(definitionOf(inRun, planned, used)),
      spec: spec.workflow ? spec : { ...spec, typeVersion },
    };
  });
  const plan = withSensorsPlaced(linked, run);
  const parts = plan.map(({ name, digest, spec, items }) => [
    name,
    digest,
    spec.workflow?.digest,
    items,
  ]);
  const workflow = {
    digest: deps.ports.hash(JSON.stringify(parts) + canonicalText(files)),
    given: { ...optionsForSteps(submission), tags: submission.tags },
    ...(type.runTimeoutMs !== undefined && { timeoutMs: type.runTimeoutMs }),
    ...(type.maxRuns !== undefined && { maxRuns: type.maxRuns }),
  };
  return { plan, workflow, kept: await keep(deps, [...pins.values()], includes) };
}

function takesFiles({ items }: Step): boolean {
  return items?.kind === "sheet" || items?.kind === "glob";
}

/** The files that a node's own type includes are stored only if they may hold items. */
async function includesOf(
  { ports }: PinPlanDeps,
  { type }: Run,
  pin: Pin | undefined,
): Promise<readonly FileReference[]> {
  const { includes, configFile = "" } = pin?.entry ?? {};
  if (includes !== undefined || type.filesToInclude.length === 0) return includes ?? [];
  if (type.steps?.some(takesFiles) !== true) return [];
  return ports.files.storeIncludes(
    configFile.slice(0, configFile.lastIndexOf("/")),
    type.filesToInclude,
  );
}

function controlsOf(
  { type }: Run,
  { step, follows, reads, reliesOn }: StepInRun,
  numberOf: (name: string) => number,
): Partial<PlanStep> {
  const { allowsFailure, onlyIf, approve, itemName, templates, sameNodeAs, items } = step;
  const readsVariables = onlyIf ?? approve ?? templates ?? (takesFiles(step) || undefined);
  const numbers = (steps: readonly Step[]) =>
    steps.length > 0 ? steps.map(({ name }) => numberOf(name)) : undefined;
  const optional = {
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
  { spec }: PlanStep,
  files: readonly FileReference[],
): string {
  const { needs, condition, onlyIf, templates, itemName, sameNodeAs, items, gang, work } = step;
  const source = items && ("step" in items ? items : "items");
  const wiring = { needs: needs.toSorted(), condition, onlyIf, templates, itemName, sameNodeAs };
  const { type: name, environment, cwd, stdin, outputs, creates } = spec;
  const own = { ...wiring, source, gang, name, environment, cwd, stdin, outputs, creates };
  if (spec.workflow !== undefined) return canonicalText(own);
  const type = work.kind === "inline" ? work.type : target;
  const command = type && {
    text: type.command.source,
    executor: type.executor,
    isStrictShell: type.isStrictShell,
    defaults: mergedEnvironment(type, {}),
    secrets: type.secrets,
    image: imageFor(type, spec),
  };
  return canonicalText({ ...own, files, command });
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
    const spec = requiring({ ...check.spec, checksFor: needsOf(step.spec) }, pipelinesFeature);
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
