// What a step takes from elsewhere, as far as its text shows.

import type { FileReference } from "../spec/file-reference.ts";
import type { Environment } from "../task-type/environment.ts";
import { filled } from "../task-type/step-controls.ts";
import type { Step, TaskType } from "../task-type/task-type.ts";
import { variablePrefix } from "./plan.ts";
import { stepsAbove } from "./step-order.ts";

/** The commands, variables and conditions of a step. `target` is the type that it runs, if any. */
export function textOf(step: Step, target?: TaskType): string {
  const { work, onlyIf = {}, approve = "", creates = "", items } = step;
  const type = work.kind === "inline" ? work.type : target;
  return [
    ...(type ? textsOfType(type) : []),
    ...(work.kind === "type" ? Object.values(work.overrides.environment) : []),
    ...Object.keys(onlyIf),
    ...(step.uses?.variables ?? []),
    approve,
    creates,
    items?.kind === "glob" ? items.files : "",
  ].join("\n");
}

function textsOfType({ command, cleanup, variables, steps = [] }: TaskType): readonly string[] {
  return [
    command.source,
    cleanup?.command.source ?? "",
    ...variables.flatMap(({ name, value = "" }) => [name, value]),
    ...steps.map((step) => textOf(step)),
  ];
}

/** The name in each `inputs/NAME` and `blanket inputs NAME`. */
export function inputsIn(script: string): readonly string[] {
  const pattern = /(?:(?<![\w-]|[a-z\d]\/)inputs\/|\bblanket inputs (?:-\S+ )*)([\w-]+)/g;
  return [...script.matchAll(pattern)].map(([, name = ""]) => name);
}

/** The variables that a shell script sets itself. */
export function assignedIn(script: string): readonly string[] {
  const found = script.match(/\b\w+(?=\+?=)|(?<=\b(?:for|read|local|declare) )[\w -]+/g) ?? [];
  return found.flatMap((words) => words.split(" "));
}

/**
 * Returns a function that finds the steps whose results (`BUILD_TAG`) or files a text names. The
 * variables in `ignored` do not count.
 */
export function createStepFinder(
  steps: readonly Step[],
): (text: string, ignored?: readonly string[]) => readonly Step[] {
  const byPrefix = new Map(steps.map((step) => [variablePrefix(step.name), step]));
  return (text, ignored = []) => {
    const words = (text.match(/\b[A-Z][A-Z\d]*_\w+/g) ?? []).filter(
      (word) => !ignored.includes(word),
    );
    const prefixes = [
      ...words.flatMap((word) => [...word.matchAll(/_/g)].map((at) => word.slice(0, at.index + 1))),
      ...inputsIn(text).map(variablePrefix),
    ];
    return [...new Set(prefixes)].flatMap((prefix) => byPrefix.get(prefix) ?? []);
  };
}

/** Those of `named` that are above `step`. */
export function amongAbove(
  step: Step,
  named: readonly Step[],
  byName: ReadonlyMap<string, Step>,
): readonly Step[] {
  if (named.every(({ name }) => step.needs.includes(name))) return named;
  const above = stepsAbove(step, ({ needs }) => needs.flatMap((name) => byName.get(name) ?? []));
  return named.filter((other) => above.has(other));
}

/**
 * Returns the files on which each step depends. A step is independent of a file only if another
 * step names it, and this one has no way to reach it. `texts` are those of `steps`.
 */
export function filesOfSteps(
  steps: readonly Step[],
  texts: readonly string[],
  files: readonly FileReference[],
  variables: Environment,
): readonly (readonly FileReference[])[] {
  const byName = new Map(steps.map((step) => [step.name, step]));
  const needsOf = ({ needs }: Step) => needs.flatMap((name) => byName.get(name) ?? []);
  const sheets = steps.flatMap((step) =>
    step.items?.kind === "sheet"
      ? { path: filled(step.items.file, variables), above: stepsAbove(step, needsOf) }
      : [],
  );
  const named = new Set(files.filter((file) => texts.some((text) => names(text, file))));
  const readersOf = ({ path, unpack }: FileReference) =>
    sheets.filter((sheet) => sheet.path === path && !unpack);
  // Any step may read such a file without naming it, as `make` reads its Makefile.
  const hasUnnamed = files.some((file) => !named.has(file) && readersOf(file).length === 0);
  const modules = new Set(files.map(moduleName).filter((name) => name !== ""));
  const values = Object.values(variables).join("\n");
  return steps.map((step, number) => {
    const text = texts[number] ?? "";
    const used = Object.entries(variables).filter(([name]) => expands(text, name));
    const expanded = [text, ...used.map(([, value]) => value)].join("\n");
    // Items, expansions, globs and the content of a file can lead to any other file.
    const mayReachAny =
      hasUnnamed ||
      step.items !== undefined ||
      /[$`*?[{%]/.test(text) ||
      files.some((file) => names(`${text}\n${values}`, file)) ||
      text.split(/[^\w-]+/).some((word) => modules.has(word));
    return files.filter((file) => {
      const readers = readersOf(file);
      if (readers.length === 0) return mayReachAny;
      // Otherwise one changed row would repeat every member.
      const isExempt = step.items !== undefined || readers.some(({ above }) => above.has(step));
      return isExempt ? names(expanded, file) : mayReachAny;
    });
  });
}

export function expands(text: string, variable: string): boolean {
  return ["$", "${", "{{.", "{{ .", "%"].some((start) => text.includes(start + variable));
}

function names(text: string, { path }: FileReference): boolean {
  const parts = path.split("/");
  return path !== "." && [parts[0], parts.at(-1)].some((part) => text.includes(part ?? ""));
}

/** `python -m train` and `import train` name train.py. */
function moduleName({ path }: FileReference): string {
  return path.slice(path.lastIndexOf("/") + 1).replace(/\.\w+$/, "");
}
