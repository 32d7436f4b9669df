import type { NewTask } from "../../client/submit.ts";
import { orUndefined } from "../../core/errors.ts";
import { columnFormsIn, type Header, isScript } from "../../core/group/braces.ts";
import { paddingMistake } from "../../core/group/inline-items.ts";
import { variableNameOf } from "../../core/group/item-table.ts";
import { assignedIn } from "../../core/group/step-text.ts";
import { otherLanguageOf } from "../../core/task-type/shebang.ts";
import { scanShell } from "../../core/task-type/shell-scan.ts";
import { invalidFlag, usage } from "../flags/read-flag.ts";
import { sayWarnings } from "../terminal/terminal.ts";
import { readEachFormat, type GroupFlags } from "./flags.ts";
import { emptyBracesMark, placeholder } from "./item-placeholder.ts";

// Habits from GNU parallel and Slurm that would silently do something else here.

type Fields = Pick<NewTask, "array" | "environment" | "outputs" | "checkpointPaths">;

const shellVariable = /^(?:PATH|HOME|USER|SHELL|LANG|PWD|HOSTNAME|RANDOM|SECONDS|UID)$/;

/** `command` is given by `run`. @throws COMMAND_INVALID */
export function checkHabits(fields: Fields, flags: GroupFlags, command?: readonly string[]): void {
  sayWarnings(habitWarnings(fields, flags, command));
}

/** @throws COMMAND_INVALID */
export function habitWarnings(
  fields: Fields,
  flags: GroupFlags,
  command: readonly string[] = [],
): readonly string[] {
  assertNoSeparator(command);
  if (fields.array === undefined) return typeFileWarnings(command);
  assertNoneInFlags(fields, flags, formsIn);
  const { range = "" } = fields.array;
  const padding = paddingMistake(range);
  if (padding !== undefined) throw invalidFlag("--array", range, `it ${padding}`);
  return [...typeFileWarnings(command), ...renamingWarnings(flags)];
}

/** Refuses a column in a flag, or as a variable in another case. @throws COMMAND_INVALID */
export function checkColumnUses(
  fields: Fields,
  flags: GroupFlags & { readonly here?: boolean | undefined },
  command: readonly string[],
  header: Header,
): void {
  assertNoneInFlags(fields, flags, (text) => columnFormsIn(text, header));
  const { columns } = header;
  const given = Object.keys({ ...(flags.here && process.env), ...fields.environment });
  const set = new Set([...columns, ...given, ...assignedIn(command.join(" "))]);
  for (const name of expandedIn(command)) {
    const column = columns.find((one) => one?.toLowerCase() === name.toLowerCase());
    if (column === undefined || set.has(name) || shellVariable.test(name)) continue;
    throw usage(
      `$${name} is not set, because the column is named ${column}; write {${column}}, or set ${name} with -e.`,
    );
  }
}

/** `words` have the marks of `markColumns`. @throws COMMAND_INVALID */
export function checkItemUse(words: readonly string[], { array }: Fields, flags: GroupFlags): void {
  const line = words.join(" ");
  const range = array?.range;
  const language = otherLanguageOf(words[0] ?? "");
  const forms = formsIn(line);
  if (range !== undefined && !language && forms.includes("{#}")) assertFromOne(range);
  const hasLines = flags.each !== undefined && readEachFormat(flags) === "lines";
  if ((range === undefined && !hasLines) || /BLANKET_(?:ITEM|INDEX)/.test(line)) return;
  if (language && (hasLines || line.includes(emptyBracesMark))) {
    throw usage(
      `{} is not filled in, because the script is for ${language}; read BLANKET_ITEM from the environment.`,
    );
  }
  if (forms.length > 0) return;
  const unused = "the command has no {}, and the item is not appended to it; add {}";
  // Members that only repeat a command are usual for a range, but not for a list.
  if (hasLines)
    throw usage(`${unused}. If the program reads $BLANKET_ITEM, start with env BLANKET_ITEM={}.`);
  sayWarnings([`${unused}, unless the program reads $BLANKET_ITEM itself`]);
}

function assertFromOne(range: string): void {
  if (/^1(?:(?:-|\.\.)\d+)?$/.test(range)) return;
  const advice = "{#} counts from 1, but these members are numbered by the range; use {}";
  throw invalidFlag("--array", range, advice);
}

function assertNoneInFlags(
  { outputs = [], checkpointPaths = [], environment = {} }: Fields,
  { cwd = "" }: GroupFlags,
  find: (text: string) => readonly string[],
): void {
  function refuse(flag: string, text: string, advice: (form: string) => string): void {
    const [form] = find(text);
    if (form === undefined) return;
    throw usage(`${form} is not replaced in ${flag}; ${advice(form)}.`);
  }
  for (const glob of outputs) refuse("--output", glob, () => "use * instead");
  for (const glob of checkpointPaths) refuse("--checkpoint", glob, () => "use * instead");
  refuse("--cwd", cwd, (form) => `start the command with cd, as in 'cd ${form} && make'`);
  for (const [name, value] of Object.entries(environment)) {
    if (typeof value !== "string" || (value !== "{}" && isJson(value))) continue;
    const forJson = value === "{}" ? ", or write { } for empty JSON" : "";
    refuse(`-e ${name}`, value, () => `set ${name} at the start of the command line${forJson}`);
  }
}

function isJson(text: string): boolean {
  return orUndefined(() => JSON.parse(text) as unknown) !== undefined;
}

function formsIn(text: string): readonly string[] {
  return text.split(placeholder).filter((_piece, at) => at % 2 === 1);
}

/** The matches of `pattern` in a command line that have one of these `places`. */
function matchesAt(line: string, pattern: RegExp, places: readonly string[]): readonly string[] {
  const found = scanShell(line.replaceAll(pattern, "\0"), "bash");
  return (line.match(pattern) ?? []).filter((_match, at) => places.includes(found[at] ?? ""));
}

/** The variables that a shell expands in a command, and not those of awk or jq. */
function expandedIn(command: readonly string[]): readonly string[] {
  if (otherLanguageOf(command[0] ?? "")) return [];
  return command
    .filter((_word, index) => command.length === 1 || isScript(command, index))
    .flatMap((line) => matchesAt(line, /\$\{\w+\}|\$\w+/g, ["word", "double", "document"]))
    .map((reference) => reference.replaceAll(/\W/g, ""));
}

function assertNoSeparator(command: readonly string[]): void {
  const [line = ""] = command;
  if (otherLanguageOf(line) || /\b(?:env_)?parallel\s/.test(command.join(" "))) return;
  const hasOne =
    command.length === 1
      ? matchesAt(line, /(?<=\s)::::?\+?(?=\s)/g, ["word"]).length > 0
      : command.slice(0, -1).some((word) => /^::::?\+?$/.test(word));
  if (!hasOne) return;
  throw usage(
    "::: would be passed to the command as an ordinary argument; list the items with --each or --matrix. To pass it on, give the command as one argument, and write \\::: in it.",
  );
}

/** Only a warning, because a program may have such a name. */
function typeFileWarnings([program = ""]: readonly string[]): readonly string[] {
  if (!/^[\p{L}\p{N}_./~-]+\.toml$/u.test(program)) return [];
  return [
    `${program} is run as a shell command; for a workflow or a task type, use \`blanket submit ${program}\``,
  ];
}

function renamingWarnings({ matrix = [] }: GroupFlags): readonly string[] {
  return matrix.flatMap((axis) => {
    const given = axis.slice(0, axis.indexOf("="));
    const name = variableNameOf(given);
    return name === given ? [] : `--matrix ${given} sets the variable ${name}`;
  });
}
