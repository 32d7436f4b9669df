// Commands that start with `#!`. Shell code starts their interpreter, so that they work with every
// driver and keeper. @see docs/task-types.md#scripts

import { posixShellOf, programName } from "./executor.ts";
import type { TaskType } from "./task-type.ts";
import { quoteWord } from "./template.ts";

export interface Interpreter {
  /** The program that reads the script: `python3` for `#!/usr/bin/env python3`. */
  readonly program: string;
  /** The words of the line. */
  readonly argv: readonly string[];
  /** Set if the script stays in the node's bash. Scripts that name `sh` may rely on its syntax. */
  readonly bashOptions?: readonly string[];
}

/** A pasted script may start with a blank line or a BOM. `#! note` and `#!!!` are comments. */
const firstLine = /^\s*#!([ \t]*\/.*|[\w.].*)/;
const usualShell = /^(?:\/?(?:usr\/)?bin\/)?(?:ba)?sh$/;
const splitOption = /^-\w*S|^--split-string/;

export function hasShebang(script: string): boolean {
  return firstLine.test(script);
}

/** Undefined if the script has no `#!` line, or one that asks for nothing but the default. */
export function interpreterOf(script: string): Interpreter | undefined {
  const line = firstLine.exec(script)?.[1]?.replace(/\s#.*/, "");
  if (line === undefined) return undefined;
  const [path = "", ...rest] = line.trim().split(/\s+/);
  const isEnv = programName(path) === "env";
  const words = isEnv ? rest.filter((word, at) => at > 0 || word !== "-S") : [path, ...rest];
  const [first = "", ...options] = words;
  // `env -S` has quotes of its own, so it splits its argument itself.
  const argv = isEnv && splitOption.test(rest[0] ?? "") ? [path, rest.join(" ")] : [path, ...rest];
  if (!usualShell.test(first))
    return { program: words.find((word) => !/^-|=/.test(word)) ?? path, argv };
  const bashOptions = options.filter((option) => !/^--?$/.test(option));
  const isDefault = bashOptions.length === 0 && !needsFile(script);
  return isDefault ? undefined : { program: "bash", argv, bashOptions };
}

function hasCrlf(script: string): boolean {
  return /^\s*#!.*\r\n/.test(script);
}

function needsFile(script: string): boolean {
  return usesOwnPath(script) || hasCrlf(script);
}

/** `dirname "$0"` does not count: commands rely on getting their working directory from it. */
function usesOwnPath(script: string): boolean {
  if (script.includes("BASH_SOURCE")) return true;
  return /\$0|\$\{0\}/.test(script) && !/\bdirname\b|\$\{0%/.test(script);
}

/** The interpreter of a script that is no shell code, so that nothing can be quoted for it. */
export function otherLanguageOf(script: string): string | undefined {
  const program = interpreterOf(script)?.program;
  return program === undefined || posixShellOf(program) ? undefined : program;
}

export type ExecutorChoice = Pick<TaskType, "executor" | "namesBash">;

/** The key `executor` wins over a `#!` line. */
export function obeysShebang({ executor, namesBash }: ExecutorChoice): boolean {
  return executor === "bash" && !namesBash;
}

/** Whether `executor` makes the script run differently than its `#!` line says. */
export function hidesShebang(choice: ExecutorChoice, script: string): boolean {
  const interpreter = interpreterOf(script);
  if (interpreter === undefined || obeysShebang(choice)) return false;
  const { program, bashOptions = [] } = interpreter;
  return bashOptions.length > 0 || programName(program) !== programName(choice.executor);
}

/** The command of `bash_task`, whose script is in a variable. */
export const evalCommand = 'eval "$DEFAULT_COMMAND"';

/** The text whose first line counts. */
export function scriptOf(command: string, variables: Readonly<Record<string, string>>): string {
  return command.trim() === evalCommand ? (variables["DEFAULT_COMMAND"] ?? "") : command;
}

/** On the command's first line, so that the shell's messages keep their line numbers. */
export function withStrictShell(command: string, isStrict: boolean): string {
  return isStrict ? `set -euo pipefail; ${command}` : command;
}

/**
 * Shell code that runs `command` as its `#!` line says. `isStrict` applies only to bash. Imported
 * jobs store the result, so `unwrapJob` must read each version of it.
 */
export function withInterpreter(command: string, script = command, isStrict = false): string {
  const { argv, bashOptions } = interpreterOf(script) ?? {};
  const inline = withStrictShell(command, isStrict);
  if (argv === undefined) return inline;
  if (bashOptions === undefined) return fromFile(quoteWords(argv), command, script);
  const bash = ['"${BASH:-/bin/sh}"', ...bashOptions.map(quoteWord)].join(" ");
  if (!needsFile(script)) return `exec ${bash} -c ${quoteWord(inline)} bash`;
  return fromFile(isStrict ? `${bash} -euo pipefail` : bash, command, script);
}

/** Python's multiprocessing reads the file again. It lies beside the uploads, to import them. */
function fromFile(interpreter: string, command: string, script: string): string {
  // Other users can read a process's arguments, but not its variables.
  const text = script === command ? quoteWord(script) : '"$DEFAULT_COMMAND"';
  const filter = hasCrlf(script) ? String.raw` | command -p tr -d '\r'` : "";
  return [
    'blanket_script=$(command -p dirname "${BLANKET_OUTPUT:-.}")/.blanket-script-$$',
    `trap 'command -p rm -f "$blanket_script"' EXIT`,
    `(umask 077; set -- ${text}; printf '#!%s\\n' "\${1#*\\#!}"${filter} >"$blanket_script")`,
    // It may start itself again, as under `flock` or `sudo`.
    ...(usesOwnPath(script) ? ['command -p chmod u+x "$blanket_script"'] : []),
    `${interpreter} "$blanket_script"`,
  ].join(" && ");
}

function quoteWords(words: readonly string[]): string {
  return words.map(quoteWord).join(" ");
}
