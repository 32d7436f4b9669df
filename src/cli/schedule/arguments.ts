import { BlanketError } from "../../core/errors.ts";
import { shellLine, shellWord } from "../../core/shell-word.ts";
import { usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { isLocalFile } from "../present/missing-files.ts";
import { hasTypeExtension, localCommand } from "../type-file/names.ts";

export const scheduleArgument = wordArgument({
  required: true,
  description: "The schedule's name.",
});

export const schedulesArgument = wordArgument({
  required: true,
  multiple: true,
  description: "Names of schedules.",
});

export const whenSummary =
  "A cron expression, a macro such as @daily, @every, @at, @always or ISO 8601, in quotes.";

/** Separates the command after `--`, as a shell command line. @throws COMMAND_INVALID */
export function splitCommand(argv: readonly string[]): {
  readonly own: string[];
  readonly command: string | undefined;
} {
  const end = argv.indexOf("--");
  if (end < 0) return { own: [...argv], command: undefined };
  const words = argv.slice(end + 1);
  if (words.join("").trim() === "") throw usage("the command after -- is empty.");
  return { own: argv.slice(0, end), command: shellLine(words) };
}

/**
 * Separates a type's file from the words of the expression, and returns it in place of `--type`.
 * After other words, it is more likely to come from an unquoted `*`. @throws COMMAND_INVALID
 */
export function splitFile(words: readonly string[], type: string | undefined) {
  const last = words.at(-1) ?? "";
  const whenWordsMax = /^@(?:every|at)$/i.test(words[0] ?? "") ? Infinity : 1;
  if (!hasTypeExtension(last) || words.length > whenWordsMax + 1) return { words, type };
  if (type !== undefined)
    throw usage(`pass either ${last} or --type ${type}; for tags, use --tags.`);
  return { words: words.slice(0, -1), type: last };
}

/** `rest` has the arguments that follow the expression. @throws COMMAND_INVALID */
export function readWhen(first: string, rest: readonly string[] = []): string {
  if (/^@(?:every|at)$/i.test(first) || rest.length === 0) return [first, ...rest].join(" ");
  if (/\s|^@|^R\d*\//.test(first)) {
    const [word = ""] = rest;
    const advice = isLocalFile(word)
      ? `to run that file, write \`-f ${shellWord(word)} -- ${localCommand(word)}\``
      : "put -- before the command that you want to run, or --type before a task type";
    throw usage(`unexpected argument ${JSON.stringify(word.slice(0, 80))}; ${advice}.`);
  }
  throw usage(
    `the shell split the expression into ${rest.length + 1} words, and may have replaced * with file names; put it in quotes, as in "30 2 * * *".`,
  );
}

const toRunNow = "to run it now, use `blanket schedule run NAME` with this flag";
const asStep = "schedule a task type that has [steps], as docs/workflows.md describes";

/** The flags of `run` and `submit` that a schedule cannot have, with their alternatives. */
const alternatives: Readonly<Record<string, string>> = {
  "--key": "each tick already runs only once",
  "--at": 'use --start TIME, or "@at TIME" as the expression for a single run',
  "--in": "use --start DURATION to delay the first run, or --jitter to delay each",
  "--expires": "use --end TIME to end the schedule, or --catch-up-window to drop late ticks",
  "--from": "put [[schedule]] tables in a type file, and use `blanket apply`",
  "--array": asStep,
  "--matrix": asStep,
  "--each": asStep,
  "--after": asStep,
  "--wait": toRunNow,
  "--follow": toRunNow,
  "--get": toRunNow,
  "--exit-code": toRunNow,
};

type Refused = "key" | "at" | "in" | "expires";

/** Keeps every other flag of a task, so that new task options need no change here. */
export function withoutOneTimeFlags<T extends object>(table: T): Omit<T, Refused> {
  const rows = Object.entries(table).filter(([name]) => !Object.hasOwn(alternatives, `--${name}`));
  return Object.fromEntries(rows) as Omit<T, Refused>;
}

/** Rethrows a parse error, with the alternative if it is about a flag of `run` or `submit`. */
export function explainTaskFlag(error: unknown): never {
  const flags = error instanceof BlanketError ? error.details["flags"] : undefined;
  for (const word of Array.isArray(flags) ? flags : []) {
    const flag = String(word).replace(/=.*/s, "");
    const alternative = alternatives[flag];
    if (alternative !== undefined) {
      throw usage(`${flag} does not apply to a schedule; ${alternative}.`);
    }
  }
  throw error;
}

/** The type and the variable with which a task runs `command`. @throws COMMAND_INVALID */
export function commandTask(
  command: string,
  given: { readonly type: string | undefined; readonly environment: object | undefined },
) {
  if (given.type !== undefined && given.type !== "bash_task") {
    throw usage("pass either --type or a command after --; a task type has its own command.");
  }
  if (Object.hasOwn(given.environment ?? {}, "DEFAULT_COMMAND")) {
    throw usage("-e cannot set DEFAULT_COMMAND, because the command is stored in it.");
  }
  return { type: "bash_task", environment: { ...given.environment, DEFAULT_COMMAND: command } };
}
