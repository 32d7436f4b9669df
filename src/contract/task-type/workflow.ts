import { didYouMean } from "../../core/did-you-mean.ts";
import { formatOfPath } from "../../core/group/item-file.ts";
// Reads the `[steps]` of a type file as a whole. @see docs/task-types.md#steps
import { variablePrefix } from "../../core/group/plan.ts";
import { limits } from "../../core/limits.ts";
import type { TaskType, TypeProblem, Variable } from "../../core/task-type/task-type.ts";
import { quoted } from "./messages.ts";
import { checkSecrets } from "./secrets.ts";
import type { Settings } from "./settings.ts";
import { eachOutputOf, isArrayStep } from "./step-items.ts";
import type { StepTable, StepTables } from "./step-schema.ts";
import { needsOf, noCommand, readStep, stepSource, type StepSource } from "./step.ts";

type Sources = ReadonlyMap<string, StepSource>;

/** The result is only meaningful if nothing was reported. */
export function readWorkflow(
  settings: Settings,
  tables: StepTables,
  report: (problem: TypeProblem) => void,
): TaskType | undefined {
  const tooMany = countFault(Object.values(tables));
  if (tooMany !== undefined) {
    report({ key: "steps", message: tooMany });
    return undefined;
  }
  if (settings.outputs !== undefined) {
    const message = "a workflow has no files of its own: move outputs into a step.";
    report({ key: "outputs", message });
  }
  const all = Object.entries(tables).map(([name, table]) => stepSource(name, table, report));
  const sources = new Map(all.map((source) => [source.name, source]));
  checkReferences(sources);
  const secrets = [...new Set([settings, ...all.map(({ own }) => own)].flatMap((s) => s.secrets))];
  if (secrets.length > limits.typeSecretsMax) {
    const message = `the steps use ${secrets.length} secrets, but the limit is ${limits.typeSecretsMax}: split the workflow.`;
    report({ key: "steps", message });
  }
  const defaults = { ...settings, filesToInclude: allIncludes(settings, all) };
  const readers = Map.groupBy(
    all.flatMap(({ table }) => eachOutputOf(table) ?? []),
    ({ step }) => step,
  );
  const steps = inOrder(sources).flatMap((source) =>
    readStep(defaults, source, readers.get(source.name)?.map(({ file }) => file) ?? []),
  );
  const variables = runVariables(settings, all);
  const declared = new Set(variables.map(({ name }) => name));
  for (const { own, note } of all) checkSecrets(own.secrets, declared, note);
  checkMatrixNames(all, new Set(secrets));
  return {
    ...defaults,
    command: noCommand,
    secrets,
    variables,
    steps,
  };
}

function countFault(tables: readonly StepTable[]): string | undefined {
  const advice = "move some into another workflow, and run that as a step";
  const sensors = tables.filter(
    ({ wait_for: waitFor, command, type }) => waitFor !== undefined && (command ?? type),
  ).length;
  if (tables.length + sensors > limits.stepsMax) {
    const counted = sensors === 0 ? "" : ` and ${sensors} sensors`;
    return `the workflow has ${tables.length} steps${counted}, but the limit is ${limits.stepsMax}: ${advice}.`;
  }
  const arrays = tables.filter((table) => isArrayStep(table)).length;
  if (arrays <= limits.arrayStepsMax) return undefined;
  return `the workflow has ${arrays} steps that are arrays, but the limit is ${limits.arrayStepsMax}: ${advice}.`;
}

function checkReferences(sources: Sources): void {
  const names = [...sources.keys()];
  let unknowns = 0;
  for (const { name, table, note } of sources.values()) {
    for (const need of needsOf(table).filter((each) => !sources.has(each))) {
      unknowns += 1;
      // Each suggestion compares all names, and only the first problems are shown.
      const close = unknowns > limits.fileProblemsMax ? undefined : didYouMean(need, names);
      const advice = close === undefined ? "add it, or fix the name." : `did you mean ${close}?`;
      const key = table.needs?.includes(need) === true ? "needs" : "each.step";
      note(key, `the step ${name} needs ${quoted(need)}, which is not a step: ${advice}`);
    }
    const from = sources.get(eachOutputOf(table)?.step ?? "");
    if (from !== undefined && isArrayStep(from.table)) {
      const message = `${name} cannot take its items from ${from.name}, which is an array: add a step that joins the members' files into one.`;
      note("each.step", message);
    }
  }
}

/** Depth first, so a file whose steps already follow their needs keeps its order. */
function inOrder(sources: Sources): readonly StepSource[] {
  const places = new Map([...sources.keys()].map((name, place) => [name, place]));
  const byPlace = (a: string, b: string) => (places.get(a) ?? 0) - (places.get(b) ?? 0);
  const done = new Set<StepSource>();
  const path = new Set<string>();
  let hasCycle = false;
  function visit(name: string): void {
    const source = sources.get(name);
    if (source === undefined || done.has(source)) return;
    if (path.has(name)) {
      // There can be as many cycles as needs, each as long as the workflow.
      if (!hasCycle)
        source.note(source.table.needs ? "needs" : "each", cycleFault([...path], name));
      hasCycle = true;
      return;
    }
    path.add(name);
    for (const need of needsOf(source.table).toSorted(byPlace)) visit(need);
    path.delete(name);
    done.add(source);
  }
  for (const name of sources.keys()) visit(name);
  return [...done];
}

function cycleFault(path: readonly string[], name: string): string {
  const cycle = [...path.slice(path.indexOf(name)), name].join(" needs ");
  return `the steps form a cycle: ${cycle}; remove one of these needs.`;
}

function checkMatrixNames(all: readonly StepSource[], secrets: ReadonlySet<string>): void {
  for (const { table, note } of all) {
    for (const name of Object.keys(table.matrix ?? {}).filter((each) => secrets.has(each))) {
      note(`matrix.${name}`, `${name} is a secret, so a matrix cannot set it: rename one.`);
    }
  }
}

/** A cluster type stores one set of files, so every inline step gets all of them. */
function allIncludes(settings: Settings, all: readonly StepSource[]): TaskType["filesToInclude"] {
  const pairs = [settings, ...all.map(({ own }) => own)].flatMap((each) => each.filesToInclude);
  return [...new Map(pairs.map((pair) => [JSON.stringify(pair), pair])).values()];
}

/**
 * A run may set the variables of its steps, and must set those that a step requires and cannot get
 * elsewhere. A step's default stays out, because it would reach the other steps.
 */
function runVariables(settings: Settings, all: readonly StepSource[]): readonly Variable[] {
  const variables = new Map(settings.variables.map((variable) => [variable.name, variable]));
  for (const { table, own } of all) {
    for (const { value: _value, ...variable } of own.variables) {
      const isRequired = variable.presence === "required" && !isSupplied(variable.name, table);
      if (isRequired) variables.set(variable.name, variable);
      else if (!variables.has(variable.name)) {
        variables.set(variable.name, { ...variable, presence: "optional" });
      }
    }
  }
  return [...variables.values()];
}

/** Whether the step's items, or the results of the steps that it needs, can set the variable. */
function isSupplied(name: string, table: StepTable): boolean {
  if (Object.hasOwn(table.matrix ?? {}, name)) return true;
  if (formatOfPath(eachOutputOf(table)?.file ?? "") === "table") return true;
  return needsOf(table).some((need) => name.startsWith(variablePrefix(need)));
}
