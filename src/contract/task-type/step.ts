// Reads one `[steps.NAME]` table. Problems have keys relative to the table.

import { batchDriverNames } from "../../core/driver/choice.ts";
import { ruleShortfall } from "../../core/gang/pool.ts";
import { usedPaths } from "../../core/group/uses.ts";
import { quoted } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import { packConflict } from "../../core/pack/refusals.ts";
import { pickGpuOptions } from "../../core/resources/gpu-options.ts";
import { mergeResources } from "../../core/resources/resources.ts";
import { checkCheckpointPaths } from "../../core/spec/checkpoint-option.ts";
import { mergeData } from "../../core/spec/data-use.ts";
import { mayRunAfterFailure } from "../../core/spec/dependency.ts";
import { isTypeName, typeNameAdvice } from "../../core/spec/type-name.ts";
import { changeUserFields, notForSensors } from "../../core/spec/user-fields.ts";
import type {
  Step,
  StepOverrides,
  StepWork,
  TaskType,
  TypeProblem,
  Variable,
} from "../../core/task-type/task-type.ts";
import { readActions } from "../../core/task-type/template-actions.ts";
import type { Template } from "../../core/task-type/template.ts";
import { readCleanup } from "./cleanup.ts";
import { readCommand } from "./command.ts";
import { checkPer } from "./concurrency.ts";
import { checkDriverKeys, readDriver } from "./drivers/keys.ts";
import type { TaskTypeDocument } from "./schema.ts";
import { checkExposure } from "./secrets.ts";
import { checkMemoryGrowth, readSettings, type Settings } from "./settings.ts";
import { readApproval, readConditions, readTemplates } from "./step-controls.ts";
import { eachSourceOf, itemsStepOf, readArray, readGang } from "./step-items.ts";
import type { StepTable } from "./step-schema.ts";
import { readRepeats } from "./step-sensor.ts";
import { readUses, usedVariables } from "./step-uses.ts";
import type { Note } from "./variables.ts";

/** The command of a workflow, and the stand-in for one that has problems. */
export const noCommand: Template = { source: "", parts: [] };

export interface StepSource {
  readonly name: string;
  readonly table: StepTable;
  /** The table's own keys, without the workflow's defaults. */
  readonly own: Settings;
  /** Whether the step or its file has the key `timeout`. */
  readonly hasTimeout: boolean;
  readonly note: Note;
  readonly report: (problem: TypeProblem) => void;
}

export function stepSource(
  name: string,
  table: StepTable,
  file: Pick<TaskTypeDocument, "timeout">,
  reportInFile: StepSource["report"],
): StepSource {
  const report = ({ key, ...problem }: TypeProblem) =>
    reportInFile({ ...problem, key: key ? `steps.${name}.${key}` : `steps.${name}` });
  const note: Note = (key, message) => report({ key, message });
  const hasTimeout = (table.timeout ?? file.timeout) !== undefined;
  return { name, table, own: readSettings(name, table, note), hasTimeout, note, report };
}

/** Includes the steps that `each` and `same_node_as` name. */
export function needsOf(table: StepTable): readonly string[] {
  const named = [...(table.needs ?? []), itemsStepOf(table), table.same_node_as];
  return [...new Set(named.filter((name) => name !== undefined))];
}

/**
 * Returns the step, after its sensor if it has both `wait_for` and work of its own. `itemFiles` are
 * the files or globs from which later steps take their items.
 */
export function readStep(
  workflow: Settings,
  source: StepSource,
  itemFiles: readonly string[],
): readonly Step[] {
  const { name, table, own, note } = source;
  checkKeys(source);
  const outputs = [...new Set([...(own.outputs ?? []), ...itemFiles])];
  if (outputs.length > limits.outputPatternsMax) {
    const message = `${name} has more than ${limits.outputPatternsMax} outputs, counting the files that each names: use fewer.`;
    note("outputs", message);
  }
  const start = readStart(source);
  const members = { ...readArray(table, note), ...readGang(table, note) };
  const { settings, ...used } = withUses(withDefaults(workflow, source), source);
  const step = { name, ...start, ...members, ...readApproval(table, note), ...used };
  checkDriverKeys(table, [settings.driver], note);
  if (own.concurrency) checkPer(own.concurrency, settings, note);
  const work = readWork(settings, source, outputs);
  if (work === undefined) {
    const { concurrency: _shared, ...sensor } = sensorType(settings, source);
    const type = {
      ...sensor,
      ...gpuSettings(own),
      ...ownPool(workflow.name, source),
      onLost: table.on_lost ?? "rerun",
    };
    return [{ ...step, work: inline(type, outputs, own) }];
  }
  checkGangFits(work, source);
  if (step.pack !== undefined) checkPackable({ ...step, work }, source);
  if (work.kind === "inline" && own.retry.memoryPercent) checkMemoryGrowth(settings, note);
  if (table.wait_for === undefined) return [{ ...step, work }];
  const sensor = `${name}.wait`;
  // The sensor runs once, so it lacks the variables that an array's items set.
  const variables = settings.variables.filter(({ presence }) => presence !== "required");
  // Resources and permits are for the work, and each try of the sensor would wait for them.
  const { resources: _resources, concurrency: _concurrency, ports: _ports, ...light } = settings;
  // It also lacks the results of the member that each of the step's members follows.
  const { templates: _templates, ...plain } = start;
  const read = own.variables.filter((variable) => table.wait_for?.includes(variable.name));
  const first = step.items?.kind === "follow" ? { ...plain, ...readTemplates(read) } : start;
  return [
    {
      name: sensor,
      ...first,
      ...sensorUses(step),
      work: inline(sensorType({ ...light, variables }, source), []),
    },
    { ...step, work, sensor },
  ];
}

function withUses(settings: Settings, { table, own, note }: StepSource) {
  const { per } = settings.concurrency ?? {};
  const named = [...own.variables.map(({ name }) => name), ...(per === undefined ? [] : [per])];
  const uses = readUses(table, named, note);
  if (uses === undefined) return { settings };
  return { settings: { ...settings, variables: usedVariables(settings.variables, uses) }, uses };
}

/** The sensor runs once, so it lacks the files that an array's items name. */
function sensorUses(step: Pick<Step, "uses" | "items">): Pick<Step, "uses"> {
  return step.uses ? { uses: { ...step.uses, files: usedPaths(step).shared } } : {};
}

/** The keys that a step shares with its sensor. */
function readStart({ table, own, note }: StepSource): Omit<Step, "name" | "work"> {
  return {
    needs: needsOf(table),
    condition: table.if ?? "success",
    ...(table.creates !== undefined && { creates: checkCreates(table.creates, note) }),
    ...(table.same_node_as !== undefined && { sameNodeAs: table.same_node_as }),
    ...readConditions(table, note),
    ...readTemplates(own.variables),
  };
}

function checkGangFits(work: StepWork, { table, own, note }: StepSource): void {
  if (table.gang !== undefined && own.retry.memoryPercent !== undefined)
    note("retry.memory_growth", "the memory of a gang cannot grow: remove memory_growth.");
  const { concurrency: rule, preemptible } = work.kind === "inline" ? work.type : work.overrides;
  if (table.gang !== undefined && preemptible)
    note("gang", "a gang cannot be preemptible: set preemptible = false in the step.");
  const problem = rule && table.gang !== undefined && ruleShortfall(table.gang, rule);
  if (problem) note("gang", `${problem}: lower gang, or raise the limit or rate.`);
}

/** A submission also checks the step's driver, which it can replace, and the other types. */
function checkPackable({ work, items, creates, uses }: Step, { note }: StepSource): void {
  const { driver: _driver, ...settings } = work.kind === "inline" ? work.type : work.overrides;
  const conflict = packConflict({ ...settings, creates }, items?.kind, uses);
  if (conflict !== undefined) note("pack", conflict);
}

/** The keys that only the file of the type itself can set. */
const inlineKeys = [
  "executor",
  "strict_shell",
  "oom_policy",
  "tty",
  "ports",
  "kill_grace",
  "checkpoint_paths",
  "secrets",
  "files_to_include",
  "cleanup",
  ...batchDriverNames,
  "driver_options",
] as const;

function checkKeys({ name, table, note }: StepSource): void {
  const hasWork = table.command !== undefined || table.type !== undefined;
  if (table.command !== undefined && table.type !== undefined) {
    note("type", `the step ${name} has both command and type: remove one.`);
  }
  if (!hasWork && table.wait_for === undefined) {
    const example = table.approve === undefined ? "" : ', such as command = "true"';
    note("", `the step ${name} has nothing to run: add command, type or wait_for${example}.`);
  } else if (!hasWork && table.retry !== undefined) {
    note(
      "retry",
      "wait_for is repeated until it succeeds: remove retry, and set poll and timeout.",
    );
  }
  for (const key of ["cleanup", "checkpoint_paths"] as const) {
    if (hasWork || table[key] === undefined) continue;
    note(key, `wait_for is repeated until it succeeds, and has no ${key}: remove ${key}.`);
  }
  if (table.poll !== undefined && table.wait_for === undefined) {
    note("poll", "poll applies only to wait_for: add wait_for, or remove poll.");
  }
  checkCondition(name, table, note);
}

function checkCondition(name: string, table: StepTable, note: Note): void {
  if (eachSourceOf(table)?.kind === "follow" && mayRunAfterFailure(table.if ?? "success")) {
    note("if", "a member that follows another runs only if that one succeeded: remove if.");
  }
  if (table.if === "failure" && needsOf(table).length === 0) {
    note("if", `the step ${name} would never run: list the steps that may fail in needs.`);
  }
  if (table.if === "no_failure" && needsOf(table).length === 0) {
    note("if", `the step ${name} would start at once: list the steps that must not fail in needs.`);
  }
}

function checkCreates(path: string, note: Note): string {
  const { parts, faults } = readActions(path);
  for (const { message } of faults) note("creates", message);
  // A variable at the start may hold an absolute path, which is checked when the step starts.
  if (path.includes("\0") || !(path.startsWith("/") || parts[0]?.part.kind === "variable")) {
    const message = `creates must be an absolute path, not ${quoted(path)}: it does not depend on the directory in which the step runs.`;
    note("creates", message);
  }
  return path;
}

/** Only the run is strict, because a step also gets the variables of items and of other steps. */
function withDefaults(workflow: Settings, source: StepSource): Settings {
  const { table, own } = source;
  const {
    isStrict: _isStrict,
    notify: _notify,
    labels: _labels,
    forbidsRetries: _once,
    ...defaults
  } = workflow;
  return {
    ...defaults,
    ...(own.forbidsRetries && defaults.preemptible && { preemptible: false }),
    ...givenSettings(table, own),
    ...ownPool(workflow.name, source),
    ...(table.executor !== undefined && { executor: own.executor }),
    ...(own.namesBash && { namesBash: true }),
    ...(own.requiresBash && { requiresBash: true }),
    ...(own.isStrictShell !== undefined && { isStrictShell: own.isStrictShell }),
    ...(own.oomPolicy && { oomPolicy: own.oomPolicy }),
    ...(own.tty !== undefined && { tty: own.tty }),
    ...(own.ports && { ports: own.ports }),
    ...(table.kill_grace !== undefined && { killGraceMs: own.killGraceMs }),
    ...(own.checkpointPaths && { checkpointPaths: own.checkpointPaths }),
    ...mergeResources(workflow.resources, own.resources),
    ...mergeData(workflow.data, own.data),
    ...readDriver(table, workflow),
    description: own.description,
    documentation: "",
    tags: [...new Set([...workflow.tags, ...own.tags])].toSorted(),
    secrets: [...new Set([...workflow.secrets, ...own.secrets])],
    variables: mergeVariables(workflow.variables, own.variables),
  };
}

/** A step's own table has a pool of its own, unless it names one. */
function ownPool(
  workflow: string,
  { name, table, own }: StepSource,
): Pick<Settings, "concurrency"> {
  const pool = table.concurrency?.pool ?? `${workflow}.${name}`;
  return own.concurrency ? { concurrency: { ...own.concurrency, pool } } : {};
}

function givenSettings(
  table: StepTable,
  own: Settings,
): Pick<Partial<Settings>, keyof StepOverrides & keyof Settings> {
  return {
    ...(table.timeout !== undefined && { timeoutMs: own.timeoutMs }),
    ...(table.priority !== undefined && { priority: own.priority }),
    ...(table.on_lost !== undefined && { onLost: own.onLost }),
    ...(table.retry !== undefined && {
      retry: own.retry,
      forbidsRetries: own.forbidsRetries ?? false,
    }),
    ...(own.cwd !== undefined && { cwd: own.cwd }),
    ...(own.labels && { labels: own.labels }),
    ...(own.resources && { resources: own.resources }),
    ...gpuSettings(own),
  };
}

function gpuSettings({ preemptible, ...own }: Settings) {
  return { ...pickGpuOptions(own), ...(preemptible !== undefined && { preemptible }) };
}

function mergeVariables(
  shared: readonly Variable[],
  own: readonly Variable[],
): readonly Variable[] {
  if (own.length === 0) return shared;
  const names = new Set(own.map(({ name }) => name));
  return [...shared.filter(({ name }) => !names.has(name)), ...own];
}

/** Returns undefined for a step that only waits. */
function readWork(
  settings: Settings,
  source: StepSource,
  outputs: readonly string[],
): StepWork | undefined {
  const { table, own } = source;
  if (table.command !== undefined) {
    const command = commandOf(settings, source, "command");
    const cleanup = readCleanup(table.cleanup, settings, source.report);
    checkCheckpointPaths(settings, source.note);
    return inline({ ...settings, command, ...cleanup }, outputs, own);
  }
  if (table.type === undefined) return undefined;
  checkTypeStep(table.type, settings.name, source);
  const environment = Object.fromEntries(
    own.variables.map(({ name, value = "" }) => [name, value]),
  );
  const overrides = {
    ...givenSettings(table, own),
    ...(settings.data && { data: settings.data }),
    ...ownPool(settings.name, source),
    ...(table.driver !== undefined && { driver: table.driver }),
    ...(table.container?.image !== undefined && { image: table.container.image }),
    tags: own.tags,
    outputs,
    ...(own.optionalOutputs && { optionalOutputs: own.optionalOutputs }),
    environment,
  };
  return { kind: "type", name: table.type, overrides };
}

function checkTypeStep(type: string, workflow: string, { name, table, note }: StepSource): void {
  if (!isTypeName(type)) {
    const advice = type.endsWith(".toml")
      ? "a step cannot run a file, so apply that file and use its name"
      : typeNameAdvice;
    note("type", `${quoted(type)} is not a valid task type name: ${advice}.`);
    return;
  }
  if (type === workflow) {
    note("type", `the step ${name} runs ${type}, which is this workflow itself: use another type.`);
  }
  const refused = [
    ...inlineKeys.filter((key) => table[key] !== undefined),
    ...Object.keys(table.container ?? {})
      .filter((key) => key !== "image")
      .map((key) => `container.${key}`),
    ...Object.keys(table.environment ?? {})
      .filter((list) => list !== "default")
      .map((list) => `environment.${list}`),
  ];
  for (const key of refused) {
    note(key, `a step that runs a type cannot set ${key}: set it in the file of ${type}.`);
  }
}

function inline(type: TaskType, outputs: readonly string[], own?: Settings): StepWork {
  const optional = own?.optionalOutputs && { optionalOutputs: own.optionalOutputs };
  return { kind: "inline", type: { ...type, ...(outputs.length > 0 && { outputs }), ...optional } };
}

function commandOf(settings: Settings, source: StepSource, key: "command" | "wait_for"): Template {
  const text = source.table[key];
  if (text === undefined) return noCommand;
  const reading = readCommand(text, settings, key);
  if (reading.kind === "problems") {
    for (const problem of reading.problems) source.report(problem);
    return noCommand;
  }
  checkExposure(settings.secrets, reading.command, (_key, message) => source.note(key, message));
  return reading.command;
}

function sensorType(settings: Settings, source: StepSource): TaskType {
  const repeats = readRepeats(source.table, source.hasTimeout ? settings : {}, source.note);
  return {
    ...changeUserFields(settings, notForSensors),
    command: commandOf(settings, source, "wait_for"),
    onLost: "rerun",
    ...repeats,
  };
}
