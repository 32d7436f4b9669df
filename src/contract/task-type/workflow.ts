import { didYouMean } from "../../core/did-you-mean.ts";
import { mayBeTable } from "../../core/group/item-file.ts";
// Reads the `[steps]` of a type file as a whole. @see docs/task-type-keys.md#steps
import { variablePrefix } from "../../core/group/plan.ts";
import { stepsAbove } from "../../core/group/step-order.ts";
import { quoted } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import type { TaskType, TypeProblem, Variable } from "../../core/task-type/task-type.ts";
import type { TaskTypeDocument } from "./schema.ts";
import { checkSecrets } from "./secrets.ts";
import type { Settings } from "./settings.ts";
import { eachSourceOf, isArrayStep, itemsStepOf } from "./step-items.ts";
import type { StepTable, StepTables } from "./step-schema.ts";
import { needsOf, noCommand, readStep, stepSource, type StepSource } from "./step.ts";

type Sources = ReadonlyMap<string, StepSource>;

/** The result is only meaningful if nothing was reported. */
export function readWorkflow(
  settings: Settings,
  file: TaskTypeDocument,
  report: (problem: TypeProblem) => void,
): TaskType | undefined {
  const tables = file.steps as StepTables;
  const tooMany = countFault(Object.values(tables));
  if (tooMany !== undefined) {
    report({ key: "steps", message: tooMany });
    return undefined;
  }
  if (settings.outputs !== undefined) {
    const isOptional = settings.optionalOutputs?.length === settings.outputs.length;
    const key = isOptional ? "optional_outputs" : "outputs";
    report({ key, message: `a workflow has no files of its own: move ${key} into a step.` });
  }
  const all = withLastSteps(tables).map(([name, table]) => stepSource(name, table, file, report));
  const sources = new Map(all.map((source) => [source.name, source]));
  checkReferences(sources);
  const secrets = [...new Set([settings, ...all.map(({ own }) => own)].flatMap((s) => s.secrets))];
  if (secrets.length > limits.typeSecretsMax) {
    const message = `the steps use ${secrets.length} secrets, but the limit is ${limits.typeSecretsMax}: split the workflow.`;
    report({ key: "steps", message });
  }
  const defaults = { ...settings, filesToInclude: allIncludes(settings, all) };
  const readers = Map.groupBy(all, ({ table }) => itemsStepOf(table));
  const steps = inOrder(sources).flatMap((source) =>
    readStep(defaults, source, readers.get(source.name)?.flatMap(itemFileOf) ?? []),
  );
  const variables = runVariables(settings, sources);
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

/** An `always` step that is linked to no other step runs after all the rest. */
function withLastSteps(tables: StepTables): readonly (readonly [string, StepTable])[] {
  const needed = new Set(Object.values(tables).flatMap(needsOf));
  const isLast = ([name, table]: readonly [string, StepTable]): boolean =>
    table.if === "always" && needsOf(table).length === 0 && !needed.has(name);
  const entries = Object.entries(tables);
  const needs = entries.flatMap((entry) => (isLast(entry) || needed.has(entry[0]) ? [] : entry[0]));
  return entries.map((entry) => (isLast(entry) ? [entry[0], { ...entry[1], needs }] : entry));
}

/** The output of another step from which this one takes its items. */
function itemFileOf({ table }: StepSource): readonly string[] {
  const source = eachSourceOf(table);
  if (source?.kind === "output") return [source.file];
  return source?.kind === "parts" ? [source.files] : [];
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
  const approvals = tables.filter(({ approve }) => approve !== undefined).length;
  if (approvals > limits.approvalsMax) {
    return `the workflow has ${approvals} steps with approve, but the limit is ${limits.approvalsMax}: ${advice}.`;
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
      const other = need === table.same_node_as ? "same_node_as" : eachKeyOf(table);
      const key = table.needs?.includes(need) === true ? "needs" : other;
      note(key, `the step ${name} needs ${quoted(need)}, which is not a step: ${advice}`);
    }
  }
  for (const source of sources.values()) checkArrayLinks(source, sources);
}

function eachKeyOf(table: StepTable): string {
  return eachSourceOf(table)?.kind === "follow" ? "each.follow" : "each.step";
}

function checkArrayLinks({ name, table, note }: StepSource, sources: Sources): void {
  const key = eachKeyOf(table);
  const from = sources.get(itemsStepOf(table) ?? "");
  const followed = key === "each.follow" ? from : undefined;
  if (followed && (!isArrayStep(followed.table) || followed.table.gang !== undefined)) {
    note(key, `${name} cannot follow ${followed.name}, which is not an array: list it in needs.`);
  } else if (from && !followed && isArrayStep(from.table)) {
    const advice = `write each = { follow = "${from.name}" }, or add a step that joins the members' files into one`;
    note(key, `${name} cannot take its items from ${from.name}, which is an array: ${advice}.`);
  }
  const host = sources.get(table.same_node_as ?? "");
  if (host && isArrayStep(host.table) && (host !== followed || table.wait_for !== undefined)) {
    const message = `${host.name} is an array, so it has no one node: name a single step, or follow the array without wait_for.`;
    note("same_node_as", message);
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
      const key = ["needs", "same_node_as"].find((each) => each in source.table) ?? "each";
      if (!hasCycle) source.note(key, cycleFault([...path], name));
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
    if (secrets.has(table.as ?? "")) note("as", `${table.as} is a secret: rename one.`);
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
function runVariables(settings: Settings, sources: Sources): readonly Variable[] {
  const variables = new Map(settings.variables.map((variable) => [variable.name, variable]));
  for (const source of sources.values()) {
    for (const { value: _value, ...variable } of source.own.variables) {
      const isRequired =
        variable.presence === "required" && !isSupplied(variable.name, source, sources);
      if (isRequired) variables.set(variable.name, variable);
      else if (!variables.has(variable.name)) {
        variables.set(variable.name, { ...variable, presence: "optional" });
      }
    }
  }
  return [...variables.values()];
}

/** Whether the step's items, or the results of the steps above it, can set the variable. */
function isSupplied(name: string, source: StepSource, sources: Sources): boolean {
  const linked = (links: (table: StepTable) => readonly string[]) =>
    stepsAbove(source, ({ table }) => links(table).flatMap((other) => sources.get(other) ?? []));
  const followed = linked((table) =>
    eachSourceOf(table)?.kind === "follow" ? [itemsStepOf(table) ?? ""] : [],
  );
  if ([source, ...followed].some(({ table }) => setsVariable(table, name))) return true;
  return [...linked(needsOf)].some((above) => name.startsWith(variablePrefix(above.name)));
}

function setsVariable(table: StepTable, name: string): boolean {
  if (Object.hasOwn(table.matrix ?? {}, name) || table.as === name) return true;
  const source = eachSourceOf(table);
  return source !== undefined && "file" in source && mayBeTable(source.file);
}
