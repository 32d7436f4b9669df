import { didYouMean } from "../did-you-mean.ts";
import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";
import { scriptVariable, typedVariable } from "./command-variables.ts";
import type { TaskType } from "./task-type.ts";
import { renderTemplate, templateNames } from "./template.ts";
import { isVariableName, kindFault, nameAdvice, scalarText } from "./variable.ts";

export type Environment = Readonly<Record<string, string>>;

/** A problem with one variable of a submission. `message` is a full sentence. */
export interface EnvironmentProblem {
  readonly code: "ENVIRONMENT_INVALID" | "VARIABLE_MISSING";
  readonly name: string;
  readonly message: string;
}

export type EnvironmentReading =
  | { readonly kind: "environment"; readonly environment: Environment }
  | { readonly kind: "problems"; readonly problems: readonly EnvironmentProblem[] };

/**
 * Parses the environment of a request body or file: an object of scalars, which are converted to
 * strings (5 to "5", true to "true", null to ""). An absent or null environment is empty.
 */
export function readEnvironment(given: unknown): EnvironmentReading {
  if (given === undefined || given === null) return { kind: "environment", environment: {} };
  if (typeof given !== "object" || Array.isArray(given)) {
    const message = 'environment must be an object of names and values, such as {"NAME": "value"}.';
    return { kind: "problems", problems: [{ code: "ENVIRONMENT_INVALID", name: "", message }] };
  }
  const problems: EnvironmentProblem[] = [];
  const entries: [string, string][] = [];
  for (const [name, value] of Object.entries(given)) {
    const text = isVariableName(name)
      ? scalarText(value)
      : { kind: "refused" as const, why: `is not a valid variable name: ${nameAdvice}` };
    if (text.kind === "text") entries.push([name, text.text]);
    else problems.push(invalid(name, `environment.${printable(name)} ${text.why}.`));
  }
  if (problems.length > 0) return { kind: "problems", problems };
  return { kind: "environment", environment: Object.fromEntries(entries) };
}

function invalid(name: string, message: string): EnvironmentProblem {
  return { code: "ENVIRONMENT_INVALID", name, message };
}

function printable(name: string): string {
  return isVariableName(name) ? name : JSON.stringify(name.slice(0, 80));
}

/** The type's defaults for the variables that the task does not set. */
export function typeEnvironment(type: TaskType, environment: Environment): Environment {
  return Object.fromEntries(
    type.variables.flatMap(({ name, value }) =>
      value === undefined || Object.hasOwn(environment, name) ? [] : [[name, value] as const],
    ),
  );
}

/** The type's defaults, overridden by the task's own variables. */
export function mergedEnvironment(type: TaskType, environment: Environment): Environment {
  return { ...typeEnvironment(type, environment), ...environment };
}

/**
 * Returns every reason why a task of this type cannot run with this environment: missing required
 * variables, values of the wrong type, undeclared variables if the type is strict, undefined
 * variables in the command, and strings that are too long to execute. An empty result means that
 * the submission is valid. `secrets` are the names of the task's own secrets.
 */
export function checkSubmission(
  type: TaskType,
  environment: Environment,
  secrets: readonly string[] = [],
): readonly EnvironmentProblem[] {
  const merged = mergedEnvironment(type, environment);
  const isNoSecret = ({ name }: EnvironmentProblem) => !secrets.includes(name);
  const problems = [
    ...secretsAsText(type.name, textVariables(type), secrets),
    ...missingRequired(type, environment).filter(isNoSecret),
    ...wrongKinds(type, environment),
    ...overriddenSecrets(type, [...Object.keys(environment), ...secrets]),
    ...(type.isStrict ? undeclaredVariables(type, Object.keys(environment)) : []),
    ...undefinedNames(type, merged).filter(isNoSecret),
    ...tooLong(merged),
  ];
  return problems.length > 0 ? problems : commandTooLong(type, merged);
}

/** The variables whose values the node reads itself. */
function textVariables({ command, cleanup, concurrency }: TaskType): readonly string[] {
  return [
    ...templateNames(command),
    ...(cleanup ? templateNames(cleanup.command) : []),
    ...(concurrency?.per === undefined ? [] : [concurrency.per]),
  ];
}

/** Only a command's environment gets a secret. `used` are the variables that `subject` reads. */
export function secretsAsText(
  subject: string,
  used: readonly string[],
  secrets: readonly string[],
): readonly EnvironmentProblem[] {
  return secrets
    .filter((name) => used.includes(name))
    .map((name) =>
      invalid(
        name,
        `${subject} uses the value of ${name} as text, as in {{.${name}}}, so it cannot be a secret: let the command read $${name} instead, or pass it with -e.`,
      ),
    );
}

/** For secrets that a caller passes directly. A step takes only those that it accepts. */
export function checkPassedSecrets(
  type: TaskType,
  environment: Environment,
  secrets: readonly string[],
): readonly EnvironmentProblem[] {
  const twice = secrets
    .filter((name) => Object.hasOwn(environment, name))
    .map((name) => invalid(name, `${name} is both a variable and a secret: remove one of them.`));
  return [...twice, ...(type.isStrict ? undeclaredVariables(type, secrets) : [])];
}

function missingRequired(type: TaskType, environment: Environment): EnvironmentProblem[] {
  return type.variables
    .filter(({ presence, name }) => presence === "required" && !Object.hasOwn(environment, name))
    .map(({ name, description }) => {
      const meaning = description === undefined ? "" : ` (${description.replace(/[.\s]+$/, "")})`;
      const message = `${type.name} needs the variable ${name}${meaning}: ${missingAdvice(name, environment)}.`;
      return { code: "VARIABLE_MISSING", name, message };
    });
}

function missingAdvice(name: string, environment: Environment): string {
  const other = didYouMean(name, Object.keys(environment));
  const hint = other === undefined ? "" : ` (is ${other} a typo?)`;
  return `pass -e ${name}=VALUE, or set it in the task's \`environment\`${hint}`;
}

function wrongKinds(type: TaskType, environment: Environment): EnvironmentProblem[] {
  return type.variables.flatMap(({ name, kind }) => {
    const value = Object.hasOwn(environment, name) ? environment[name] : undefined;
    const fault = value === undefined ? undefined : kindFault(name, kind, value);
    return fault === undefined ? [] : [invalid(name, `${type.name}: ${name} ${fault}.`)];
  });
}

function overriddenSecrets(type: TaskType, names: readonly string[]): EnvironmentProblem[] {
  return type.secrets
    .filter((name) => names.includes(name))
    .map((name) => invalid(name, `${name} is a secret of ${type.name}, so a task cannot set it.`));
}

/** A variable such as `BASH_ENV`, `LD_PRELOAD` or `PATH` can make any command run other code. */
export function undeclaredVariables(
  type: { readonly name: string; readonly variables: readonly { readonly name: string }[] },
  names: readonly string[],
): readonly EnvironmentProblem[] {
  const declared = type.variables.map(({ name }) => name);
  return names
    .filter((name) => !declared.includes(name === typedVariable ? scriptVariable : name))
    .map((name) => {
      const close = didYouMean(name, declared);
      const advice =
        close === undefined
          ? "remove it, or declare it in the type's file."
          : `did you mean ${close}?`;
      return invalid(
        name,
        `${type.name} accepts only the variables that it declares, and ${printable(name)} is not one of them: ${advice}`,
      );
    });
}

function undefinedNames(type: TaskType, merged: Environment): EnvironmentProblem[] {
  const required = new Set(
    type.variables.filter(({ presence }) => presence === "required").map(({ name }) => name),
  );
  return templateNames(type.command)
    .filter((name) => !Object.hasOwn(merged, name) && !required.has(name))
    .map((name) => ({
      code: "VARIABLE_MISSING",
      name,
      message: `the command of ${type.name} uses {{.${name}}}, which is not defined: set ${name} in the environment.`,
    }));
}

function tooLong(merged: Environment): EnvironmentProblem[] {
  return Object.entries(merged)
    .filter(([name, value]) => exceeds(`${name}=${value}`))
    .map(([name]) =>
      invalid(name, `${name} exceeds the system's size limit for a variable: upload it as a file.`),
    );
}

function commandTooLong(type: TaskType, merged: Environment): EnvironmentProblem[] {
  if (!exceeds(renderTemplate(type.command, merged))) return [];
  const message = `the command of ${type.name} exceeds the system's size limit with these values: upload the largest as a file.`;
  return [invalid("", message)];
}

/** Skips encoding for short strings: a UTF-16 code unit takes at most 3 bytes in UTF-8. */
function exceeds(text: string): boolean {
  const { commandBytesMax } = limits;
  if (text.length * 3 <= commandBytesMax) return false;
  return new TextEncoder().encode(text).length > commandBytesMax;
}

/** The error for one or more problems from {@link checkSubmission} or {@link readEnvironment}. */
export function environmentError(problems: readonly EnvironmentProblem[]): BlanketError {
  const code = problems[0]?.code ?? "ENVIRONMENT_INVALID";
  const shown = problems.slice(0, 5).map(({ message }) => message);
  return new BlanketError(code, shown.join(" "), { problems });
}
