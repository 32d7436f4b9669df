// Finds the steps that use variables, results or files which will not reach them.

import { mayRunAfterFailure } from "../spec/dependency.ts";
import { looksLikeGoField, placeholdersIn } from "../task-type/step-controls.ts";
import type { Step, TaskType, TypeProblem } from "../task-type/task-type.ts";
import { mayBeTable } from "./item-file.ts";
import { variablePrefix } from "./plan.ts";
import { stepsAbove } from "./step-order.ts";
import { assignedIn, createStepFinder, inputsIn } from "./step-text.ts";

/** A step among the others of its workflow. */
interface Placed {
  readonly step: Step;
  readonly workflow: TaskType;
  /** Its commands, without lines of comments. */
  readonly script: string;
  readonly above: ReadonlySet<Step>;
  readonly followed: ReadonlySet<Step>;
  /** The other steps whose results start like this variable. */
  readonly ownersOf: (name: string) => readonly Step[];
}

function* placedSteps(workflow: TaskType): Generator<Placed> {
  const { steps = [] } = workflow;
  const byName = new Map(steps.map((step) => [step.name, step]));
  const named = (names: readonly string[]) => names.flatMap((name) => byName.get(name) ?? []);
  const find = createStepFinder(steps);
  for (const step of steps) {
    yield {
      step,
      workflow,
      script: scriptOf(step),
      above: stepsAbove(step, ({ needs }) => named(needs)),
      followed: stepsAbove(step, ({ items }) =>
        named(items?.kind === "follow" ? [items.step] : []),
      ),
      ownersOf: (name) => find(name).filter((other) => tableOf(other) !== tableOf(step)),
    };
  }
}

/** The name of the table that defines a step or its sensor. */
function tableOf({ name }: Step): string {
  return name.replace(/\.wait$/, "");
}

/** A sensor before a step's own work has a copy of that step's variables and conditions. */
export function isSensor(step: Step): boolean {
  return step.name !== tableOf(step);
}

function scriptOf({ work }: Step): string {
  if (work.kind === "type") return "";
  const { command, cleanup } = work.type;
  return `${command.source}\n${cleanup?.command.source ?? ""}`.replaceAll(/^[ \t]*#.*/gm, "");
}

function isArray({ items, gang }: Step): boolean {
  return (items ?? gang) !== undefined;
}

/** The steps that read a result which does not reach them. */
export function dataProblems(workflow: TaskType): readonly TypeProblem[] {
  return problemsOf(workflow, (placed) =>
    namesIn(placed).flatMap((name) => missingResult(name, placed) ?? []),
  );
}

/** The steps that need a variable which nothing declares or sets. A submission sets `given`. */
export function unsetProblems(
  workflow: TaskType,
  given: readonly string[],
): readonly TypeProblem[] {
  if (!workflow.steps?.some(({ onlyIf, templates }) => onlyIf ?? templates)) return [];
  return problemsOf(workflow, (placed) => {
    const { step, followed } = placed;
    const { items } = [step, ...followed].at(-1) ?? step;
    // A table's columns are not known until it is read.
    if (isSensor(step) || (items && "file" in items && mayBeTable(items.file))) return [];
    const isOpen = (name: string) =>
      !given.includes(name) && missingResult(name, placed) === undefined;
    return [...unfilledVariables(placed, isOpen), ...unsetConditions(placed, isOpen)];
  });
}

export function dataWarnings(workflow: TaskType): readonly string[] {
  const others = problemsOf(workflow, itemConditions);
  return [...unsetProblems(workflow, []), ...others].map(({ message }) => message.slice(0, -1));
}

function problemsOf(
  workflow: TaskType,
  find: (placed: Placed) => readonly string[],
): readonly TypeProblem[] {
  const problems = new Map<string, TypeProblem>();
  for (const placed of placedSteps(workflow)) {
    for (const problem of find(placed)) {
      const message = `${subjectOf(placed)} ${problem}.`;
      problems.set(message, { key: `steps.${tableOf(placed.step)}`, message });
    }
  }
  return [...problems.values()];
}

function subjectOf({ step, workflow }: Placed): string {
  return `the step ${tableOf(step)} of ${workflow.name}`;
}

export function isGoField(name: string, { variables }: TaskType): boolean {
  return looksLikeGoField(name) && variables.every((variable) => variable.name !== name);
}

/** The steps that `creates` can skip although another step cannot run without their data. */
export function skippedDataProblems(workflow: TaskType | undefined): readonly TypeProblem[] {
  if (workflow?.steps?.some(({ creates }) => creates !== undefined) !== true) return [];
  const problems = new Map<string, TypeProblem>();
  for (const placed of placedSteps(workflow)) {
    if (mayRunAfterFailure(placed.step.condition)) continue;
    for (const other of placed.above) {
      if (other.creates === undefined || !usesData(placed, other)) continue;
      const { name } = other;
      const message = `${subjectOf(placed)} uses the files or results of ${name}, so it fails whenever creates skips ${name}: read ${other.creates} instead, or remove creates.`;
      problems.set(message, { key: `steps.${name}.creates`, message });
    }
  }
  return [...problems.values()];
}

function usesData(placed: Placed, other: Step): boolean {
  const { step, script, ownersOf } = placed;
  const { items } = step;
  if ((items?.kind === "output" || items?.kind === "parts") && items.step === other.name)
    return true;
  if (inputsIn(script).includes(other.name)) return true;
  return namesIn(placed).some(
    (name) => ownersOf(name).includes(other) && isResult(name, other, placed),
  );
}

/** The variables that a step reads, and that neither it nor its items set. */
function namesIn(placed: Placed): readonly string[] {
  const { step, script, workflow } = placed;
  const { work } = step;
  const { variables } = work.kind === "inline" ? work.type : workflow;
  const set = new Set([
    ...assignedIn(script),
    ...variables.flatMap(({ name, value }) => (value === undefined ? [] : name)),
    ...Object.keys(work.kind === "type" ? work.overrides.environment : {}),
    ...workflow.secrets,
    ...itemNames(placed),
  ]);
  // A step declares a result if only a script reads it.
  const declared = variables.filter((each) => !workflow.variables.includes(each));
  const names = new Set([
    ...(script.match(/(?<=\$\{?)\w+/g) ?? []),
    ...placeholdersIn(script),
    ...(isSensor(step) ? [] : [...namesInKeys(step), ...declared.map(({ name }) => name)]),
  ]);
  return [...names].filter((name) => !set.has(name));
}

function namesInKeys({ templates = {}, onlyIf = {}, approve = "", creates = "", items }: Step) {
  const upload = items?.kind === "sheet" ? items.file : items?.kind === "glob" ? items.files : "";
  return [
    ...[approve, creates, upload, ...Object.values(templates)].flatMap(placeholdersIn),
    ...Object.keys(onlyIf),
    ...(items?.kind === "variable" ? [items.name] : []),
  ];
}

function itemNames({ step, followed }: Placed): readonly string[] {
  return [step, ...followed].flatMap(({ itemName, items }) => [
    ...(itemName === undefined ? [] : [itemName]),
    ...(items?.kind === "matrix" ? items.axes.map(({ name }) => name) : []),
  ]);
}

function isDeclared(name: string, { workflow }: Placed): boolean {
  return workflow.variables.some((variable) => variable.name === name);
}

/**
 * `$BUILD_DIR` can be an ordinary variable next to a step named build. It is a result if that
 * step's command writes it, or if a script of that step could and nothing else explains the name.
 */
function isResult(name: string, owner: Step, placed: Placed): boolean {
  const writer = scriptOf(owner);
  const key = name.slice(variablePrefix(owner.name).length);
  if (writer.includes("BLANKET_OUTPUT") && new RegExp(`(?:\\b|\\\\n)${key}=`).test(writer))
    return true;
  const runsScript = owner.work.kind === "type" || /(?:^|\s)\.\/|\.(?:sh|py|js|R)\b/.test(writer);
  const fallback = new RegExp(`\\$\\{${name}:?[-=+]|(?:^|[;&])[ \\t]*(?:\\.|source|eval) `, "m");
  return runsScript && !isDeclared(name, placed) && !fallback.test(placed.script);
}

function hasResultsOf(owner: Step, { above, followed }: Placed): boolean {
  return isArray(owner) ? followed.has(owner) : above.has(owner);
}

function missingResult(name: string, placed: Placed): string | undefined {
  const owners = placed.ownersOf(name);
  if (owners.some((owner) => hasResultsOf(owner, placed))) return undefined;
  const owner = owners.findLast((each) => isResult(name, each, placed));
  if (owner === undefined) return undefined;
  const problem = isArray(owner)
    ? `uses ${name}, but ${owner.name} is an array, whose results are not variables; read blanket.inputs/${owner.name}.tsv, or write each = { follow = "${owner.name}" }`
    : `uses ${name}, but gets no results from ${owner.name}, which is not above it; add ${owner.name} to needs`;
  return `${problem}. If it is no result, declare it in the workflow's environment.optional`;
}

/** Those of Blanket's variables that are set before a step starts. */
const earlyVariable = /^BLANKET_(?:ITEM|INDEX|SCHEDULE|SCHEDULED_AT|RUN_STATE|FAILED_STEPS)$/;

const unknown = "is neither declared nor a result of a step above";
const declare =
  "fix the name, set it for the run, or declare it in the workflow's environment.optional";

function isKnown(name: string, placed: Placed): boolean {
  if (earlyVariable.test(name) || isDeclared(name, placed)) return true;
  return placed.ownersOf(name).some((owner) => hasResultsOf(owner, placed));
}

function unfilledVariables(placed: Placed, isOpen: (name: string) => boolean): readonly string[] {
  const { step } = placed;
  const templates = Object.entries(step.templates ?? {});
  const given = placed.workflow.variables.filter(({ presence }) => presence !== "optional");
  return templates.flatMap(([variable, text], place) => {
    // A value can name only the templates before it.
    const isLater = (name: string) => templates.slice(place).some(([other]) => other === name);
    const isFilled = (name: string) =>
      itemNames(placed).includes(name) ||
      isGoField(name, placed.workflow) ||
      (isLater(name) ? given.some((each) => each.name === name) : isKnown(name, placed));
    const name = placeholdersIn(text).find((each) => isOpen(each) && !isFilled(each));
    if (name === undefined) return [];
    return `has {{.${name}}} in the value of ${variable}, which stays as it is, because ${name} ${unknown}; ${declare}. In another program's template, write {{(.${name})}}`;
  });
}

function isOfMembers(name: string, placed: Placed): boolean {
  const { followed, ownersOf } = placed;
  return itemNames(placed).includes(name) || ownersOf(name).some((owner) => followed.has(owner));
}

function itemConditions(placed: Placed): readonly string[] {
  const names = Object.keys(isSensor(placed.step) ? {} : (placed.step.onlyIf ?? {}));
  return names
    .filter((name) => isOfMembers(name, placed))
    .map(
      (name) =>
        `tests ${name} in only_if, which decides for the whole array and does not see what each member gets; test it in the command`,
    );
}

function unsetConditions(placed: Placed, isOpen: (name: string) => boolean): readonly string[] {
  return Object.keys(placed.step.onlyIf ?? {})
    .filter((name) => !isOfMembers(name, placed) && isOpen(name) && !isKnown(name, placed))
    .map((name) => `tests ${name} in only_if, but ${name} ${unknown}; ${declare}`);
}
