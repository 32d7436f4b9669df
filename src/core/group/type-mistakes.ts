// Mistakes that would let a task succeed with a wrong result. They are not the parser's problems,
// because a type that is already stored must still load.

import { ignoresDirectives, jobScriptVariable } from "../driver/batch.ts";
import { isTable } from "../input/is-table.ts";
import { wrapperMistake } from "../schedule/cron-wrapper.ts";
import { prefixOf, firstDirective } from "../task-type/directives.ts";
import { type Environment, mergedEnvironment } from "../task-type/environment.ts";
import { posixShellOf } from "../task-type/executor.ts";
import { hidesShebang, scriptOf } from "../task-type/shebang.ts";
import { placeholdersIn } from "../task-type/step-controls.ts";
import type { Step, TaskType, TypeProblem } from "../task-type/task-type.ts";
import { readActions } from "../task-type/template-actions.ts";
import type { LoadedType } from "../task-type/type-entry.ts";
import { unfilledPlaceholder } from "./command/braces.ts";
import { paddingMistake } from "./inline-items.ts";
import type { Columns } from "./item-table.ts";
import { neverRunProblems } from "./never-runs.ts";
import { scheduleOptionProblems } from "./schedule-options.ts";
import { dataProblems, isGoField, isSensor, skippedDataProblems } from "./step-data.ts";

export function typeMistakes({
  document,
  type,
}: Partial<Pick<LoadedType, "document" | "type">>): readonly TypeProblem[] {
  if (type === undefined) return [];
  const inKeys = [...literalPlaceholders(type, document, ""), ...scheduleOptionProblems(type)];
  if (type.steps === undefined) {
    const own = commandMistakes(type).map((mistake) => `${type.name} ${mistake}.`);
    return [...inKeys, ...own.map((message) => ({ key: "command", message }))];
  }
  const inSteps = type.steps
    .filter((step) => !isSensor(step))
    .flatMap((step) =>
      stepMistakes(step, document).map((mistake) => ({
        key: `steps.${step.name}`,
        message: `the step ${step.name} of ${type.name} ${mistake}.`,
      })),
    );
  return [
    ...inKeys,
    ...inSteps,
    ...dataProblems(type),
    ...neverRunProblems(type),
    ...skippedDataProblems(type),
  ];
}

/** Describes a placeholder of `blanket run` in the command of an array's members. */
export function unfilledInType(
  { command, executor }: TaskType,
  columns: Columns,
  variables: Environment = {},
): string | undefined {
  if (posixShellOf(executor) === undefined) return undefined;
  const written = command.source.replaceAll(/\{\{[^{}]*\}\}/g, "x");
  return unfilledPlaceholder(scriptOf(written, variables), columns);
}

function commandMistakes(type: TaskType): readonly string[] {
  const { source } = type.command;
  // `executor = "bash"` is the way to ask for the line to be ignored.
  const shebang =
    !type.namesBash && hidesShebang(type, source)
      ? "has a #! line, which is ignored because executor is set; remove one of them"
      : undefined;
  return [shebang, wrapperMistake(source), directiveMistake(type)].filter(
    (mistake) => mistake !== undefined,
  );
}

/** The printed schedule of a job script has the variable, and the options that it asked for. */
function directiveMistake(type: TaskType): string | undefined {
  const variables = mergedEnvironment(type, {});
  const found = firstDirective(scriptOf(type.command.source, variables));
  const ofSchedules = (type.schedules ?? []).map(({ definition }) => definition.task.environment);
  const isDecided = [variables, ...ofSchedules].some((each) => jobScriptVariable in each);
  if (found === undefined || isDecided) return undefined;
  return `has ${prefixOf[found.system]} in line ${found.line} of its command, which a type does not follow; replace such lines with keys such as timeout and resources, or give the variable ${jobScriptVariable} the default "${ignoresDirectives}"`;
}

function stepMistakes(step: Step, document: unknown): readonly string[] {
  const { name, work, items, itemName } = step;
  const axes = items?.kind === "matrix" ? items.axes.map((axis) => axis.name) : [];
  const columns = itemName === undefined ? axes : [...axes, itemName];
  const range = child(child(child(document, "steps"), name), "array");
  const padding = typeof range === "string" ? paddingMistake(range) : undefined;
  return [
    ...(work.kind === "inline" ? commandMistakes(work.type) : []),
    work.kind === "inline" && items ? unfilledInType(work.type, columns) : undefined,
    padding && `has an array that ${padding}`,
    shellInCreates(step),
  ].filter((mistake) => mistake !== undefined);
}

function child(table: unknown, key: string): unknown {
  return isTable(table) ? table[key] : undefined;
}

function shellInCreates({ creates = "" }: Step): string | undefined {
  const name = /\$\{?([A-Za-z_]\w*)/.exec(creates)?.[1];
  if (name !== undefined)
    return `has $${name} in creates, which no shell expands; write {{.${name}}}`;
  return creates.includes("$(")
    ? "has $(…) in creates, which no shell expands; pass the value as a variable, and write {{.NAME}}"
    : undefined;
}

/** The keys in which placeholders are filled in, and those that only people read. */
const filledKey =
  /^(?:steps\.[\w-]+\.)?(?:command|wait_for|cleanup\.command|creates|approve|uses\[\d+\]|documentation|(?:environment\.\w+\[\d+\]\.)?description)$/;
const stepValueKey = /^steps\.[\w-]+\.environment\.default\[\d+\]\.value$/;

function literalPlaceholders(type: TaskType, value: unknown, key: string): readonly TypeProblem[] {
  if (Array.isArray(value))
    return value.flatMap((item, index) => literalPlaceholders(type, item, `${key}[${index}]`));
  if (isTable(value)) {
    const isUpload = /^steps\.[\w-]+\.each$/.test(key) && ("file" in value || "files" in value);
    if (isUpload && !("step" in value)) return [];
    return Object.entries(value).flatMap(([name, inner]) =>
      literalPlaceholders(type, inner, key === "" ? name : `${key}.${name}`),
    );
  }
  if (typeof value !== "string" || filledKey.test(key)) return [];
  const name = placeholdersIn(value).find((each) => !isGoField(each, type));
  const isStepValue = stepValueKey.test(key);
  if (name === undefined || (isStepValue && readActions(value).faults.length === 0)) return [];
  const why = isStepValue
    ? "which stays as it is, because the value also has another template action"
    : "where placeholders are not filled in";
  const message = `${type.name} has {{.${name}}} in ${key}, ${why}; write the value itself, or use $${name} in the command. In another program's template, write {{(.${name})}}.`;
  return [{ key, message }];
}
