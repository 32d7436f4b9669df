// The keys of a step that the run evaluates itself, before it launches the step.

import { BlanketError } from "../errors.ts";
import { maskValue } from "./mask.ts";
import { readActions } from "./template-actions.ts";

type Environment = Readonly<Record<string, string>>;

/** All that a step gets of its run. */
export type Uses = {
  /** Files, directories or globs, in which `{{.NAME}}` stands for a variable. */
  readonly files: readonly string[];
  readonly variables: readonly string[];
};

export interface StepControls {
  readonly uses?: Uses;
  /** If it fails, the run goes on as if it had succeeded. */
  readonly allowsFailure?: true;
  /** It is skipped unless each of these variables has one of its values. */
  readonly onlyIf?: Readonly<Record<string, readonly string[]>>;
  /** The question that a person must answer first. */
  readonly approve?: string;
  /** The variable that holds a member's item. */
  readonly itemName?: string;
  /** Its own variables whose values have placeholders. */
  readonly templates?: Environment;
}

export function meetsCondition({ onlyIf = {} }: StepControls, variables: Environment): boolean {
  return Object.entries(onlyIf).every(([name, values]) =>
    values.some((value) => Object.hasOwn(variables, name) && variables[name] === value),
  );
}

/** Such as `CHECK_CHANGED is "yes"`. */
export function describeCondition({ onlyIf = {} }: StepControls): string {
  return Object.entries(onlyIf)
    .map(
      ([name, values]) =>
        `${name} is ${values.map((one) => JSON.stringify(maskValue(name, one))).join(" or ")}`,
    )
    .join(" and ");
}

export function placeholdersIn(text: string): readonly string[] {
  return readActions(text).parts.flatMap(({ part }) => (part.kind === "variable" ? part.name : []));
}

/** As in docker's `{{.Names}}`. Variables are mostly in upper or in lower case. */
export function looksLikeGoField(name: string): boolean {
  return /^[A-Z]+[a-z]/.test(name);
}

/**
 * Replaces each `{{.NAME}}`, without quoting. Text that names an undefined variable is returned as
 * it is, because it may be a template for another program.
 */
export function filled(text: string, variables: Environment): string {
  if (!placeholdersIn(text).every((name) => Object.hasOwn(variables, name))) return text;
  return readActions(text)
    .parts.map(({ part }) => (part.kind === "text" ? part.text : variables[part.name]))
    .join("");
}

/** @throws VARIABLE_MISSING if the value of `key` needs one of `names`, and it is not set */
export function assertDefined(key: string, names: readonly string[], variables: Environment): void {
  const name = names.find((each) => !Object.hasOwn(variables, each));
  if (name === undefined) return;
  const close = Object.keys(variables).find((each) => each.toLowerCase() === name.toLowerCase());
  const advice = close
    ? `did you mean ${close}?`
    : "set it for the run, or write it to $BLANKET_OUTPUT in a step above.";
  const message = `${key} uses ${name}, which is not set; ${advice}`;
  throw new BlanketError("VARIABLE_MISSING", message, { name });
}

/** Like `filled`. @throws VARIABLE_MISSING */
export function filledWhole(key: string, text: string, variables: Environment): string {
  assertDefined(key, placeholdersIn(text), variables);
  return filled(text, variables);
}
