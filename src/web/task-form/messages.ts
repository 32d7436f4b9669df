// The node's errors name the fields of a request, and give advice for the command line.

import { BlanketError } from "../../core/errors.ts";
import type { EnvironmentProblem } from "../../core/task-type/environment.ts";
import { optionNames, options } from "./options.ts";

type Labels = Readonly<Record<string, string>>;

const optionLabels: Labels = Object.fromEntries(
  optionNames.map((name) => {
    const { inside, label } = options[name];
    return [inside ? `${inside}.${name}` : name, label];
  }),
);

const quoted = /"(?:[^"\\]|\\.)*"/g;
/** A quoted value is the user's text. Any other match may be the name of a field. */
const words = new RegExp(String.raw`${quoted.source}|(?<![\w/-])[a-z]\w*(?:\.[a-z]\w*)*`, "g");
/** Advice with a flag or a command. */
const terminalAdvice = /[;:] (?!.*[;:] ).*(?:`|(?<=[ (])--?[a-z]).*$/;

/** An error in the words of a form. `labels` are those of its fields other than the options. */
export function formMessage(error: unknown, labels: Labels = {}): string {
  if (!(error instanceof BlanketError))
    return error instanceof Error ? error.message : String(error);
  const variables = Object.values(variableProblems(error));
  if (variables.length > 0) return variables.join(" ");
  if (error.code !== "FIELD_INVALID") return error.message;
  const all = new Map(Object.entries({ ...optionLabels, ...labels }));
  return withoutTerminalAdvice(error.message).replaceAll(words, (word, at: number) => {
    // A plain word, such as `name`, means the field only as the subject of the message.
    const isField = /[A-Z.]/.test(word) || at === 0;
    return (isField && all.get(word.replace(/^task\./, ""))) || word;
  });
}

/** The messages for the variables that an error names, by `$NAME`. */
export function variableProblems({ code, details }: BlanketError): Labels {
  if (code !== "VARIABLE_MISSING" && code !== "ENVIRONMENT_INVALID") return {};
  const problems = (details["problems"] ?? []) as readonly EnvironmentProblem[];
  return Object.fromEntries(
    problems.map(({ code: kind, name, message }) => [
      `$${name}`,
      kind === "VARIABLE_MISSING"
        ? `The task needs a value for the variable ${name}.`
        : withoutTerminalAdvice(message),
    ]),
  );
}

function withoutTerminalAdvice(message: string): string {
  // A value may contain anything, so it is blanked for the search.
  const plain = message.replaceAll(quoted, (value) => "_".repeat(value.length));
  const start = plain.search(terminalAdvice);
  return start < 0 ? message : `${message.slice(0, start)}.`;
}
