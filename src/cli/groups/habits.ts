import type { NewTask } from "../../client/submit.ts";
import { type Columns, variableNameOf } from "../../core/group/item-table.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { sayWarnings } from "../terminal/terminal.ts";
import { columnFormsIn } from "./column-placeholder.ts";
import { readEachFormat, type GroupFlags } from "./flags.ts";
import { placeholder } from "./item-placeholder.ts";

// Habits from GNU parallel and Slurm that would silently do something else here.

type Fields = Pick<NewTask, "array" | "environment" | "outputs" | "checkpointPaths">;

/** `command` is given by `run`. @throws COMMAND_INVALID */
export function checkHabits(fields: Fields, flags: GroupFlags, command?: readonly string[]): void {
  sayWarnings(habitWarnings(fields, flags, command));
}

/** Uses of a column that have no effect: in a flag, or as a variable in another case. */
export function columnWarnings(
  { environment = {}, ...fields }: Fields,
  { cwd = "" }: GroupFlags,
  command: readonly string[],
  columns: Columns,
): readonly string[] {
  const line = command.join(" ");
  const isSet = (name: string) =>
    columns.includes(name) ||
    Object.hasOwn(environment, name) ||
    /^(?:PATH|HOME|USER|SHELL|LANG|PWD|HOSTNAME|RANDOM|SECONDS|UID)$/.test(name) ||
    new RegExp(`\\b(?:${name}=|(?:for|read(?: -r)?) ${name}\\b)`).test(line);
  const variables = [...new Set(line.match(/(?<=\$\{?)\w+/g))].flatMap((name) => {
    const column = columns.find((one) => one?.toLowerCase() === name.toLowerCase());
    if (column === undefined || isSet(name)) return [];
    return `$${name} is not set, because the column is named ${column}; write {${column}}`;
  });
  const texts = [
    ["--cwd", cwd],
    ...globFlags(fields),
    ...Object.entries(environment).map(([name, value]) => [`-e ${name}`, value]),
  ] as const;
  const flags = texts.flatMap(([flag, text]) =>
    columnFormsIn(typeof text === "string" ? text : "", columns)
      .slice(0, 1)
      .map((form) => `${form} is replaced only in the command, and not in ${String(flag)}`),
  );
  return [...variables, ...flags];
}

/** @throws COMMAND_INVALID */
export function habitWarnings(
  fields: Fields,
  flags: GroupFlags,
  command?: readonly string[],
): readonly string[] {
  const warnings =
    command === undefined ? [] : [...separatorWarnings(command), ...typeFileWarnings(command)];
  if (fields.array === undefined) return warnings;
  for (const [flag, glob] of globFlags(fields)) {
    const form = formsIn(glob)[0];
    if (form === undefined) continue;
    throw invalidFlag(flag, glob, `${form} is not replaced there, so use * instead`);
  }
  const [inCwd] = formsIn(flags.cwd ?? "");
  if (inCwd !== undefined) {
    const advice = `${inCwd} is not replaced there, so start the command with cd, as in 'cd ${inCwd} && make'`;
    throw invalidFlag("--cwd", flags.cwd ?? "", advice);
  }
  const { range } = fields.array;
  return [
    ...warnings,
    ...(command === undefined ? [] : itemWarnings(command.join(" "), range, flags)),
    ...variableWarnings(fields),
    ...renamingWarnings(flags),
    ...paddingWarnings(range ?? ""),
  ];
}

function globFlags({ outputs = [], checkpointPaths = [] }: Fields) {
  return [
    ...outputs.map((glob) => ["--output", glob] as const),
    ...checkpointPaths.map((glob) => ["--checkpoint", glob] as const),
  ];
}

function formsIn(text: string): readonly string[] {
  return text.split(placeholder).filter((_piece, at) => at % 2 === 1);
}

function separatorWarnings(command: readonly string[]): readonly string[] {
  const line = command.join(" ");
  const words = command.length === 1 ? line.split(/\s+/) : command;
  if (!words.some((word) => /^::::?\+?$/.test(word)) || /\b(?:env_)?parallel\s/.test(line))
    return [];
  return [
    "::: is passed to the command as an ordinary argument; list the items with --each or --matrix",
  ];
}

/** Only a warning, because a program may have such a name. */
function typeFileWarnings([program = ""]: readonly string[]): readonly string[] {
  if (!/^[\p{L}\p{N}_./~-]+\.toml$/u.test(program)) return [];
  return [
    `${program} is run as a shell command; for a workflow or a task type, use \`blanket submit ${program}\``,
  ];
}

function itemWarnings(line: string, range: string | undefined, flags: GroupFlags): string[] {
  const forms = formsIn(line);
  if (range !== undefined && forms.includes("{#}") && !/^0*1(?:(?:-|\.\.)\d+)?$/.test(range)) {
    const advice = "{#} counts from 1, but these members are numbered by the range; use {}";
    throw invalidFlag("--array", range, advice);
  }
  const hasLines = flags.each !== undefined && readEachFormat(flags) === "lines";
  if (range === undefined && !hasLines) return [];
  if (forms.length > 0 || /BLANKET_(?:ITEM|INDEX)/.test(line)) return [];
  return [
    "the command has no {}, and the item is not appended to it; add {}, unless the program reads $BLANKET_ITEM itself",
  ];
}

function variableWarnings({ environment = {} }: Fields): readonly string[] {
  return Object.entries(environment).flatMap(([name, value]) =>
    formsIn(typeof value === "string" ? value : "")
      .slice(0, 1)
      .map((form) => `${form} is not replaced in -e ${name}; use $BLANKET_ITEM in the command`),
  );
}

function renamingWarnings({ matrix = [] }: GroupFlags): readonly string[] {
  return matrix.flatMap((axis) => {
    const given = axis.slice(0, axis.indexOf("="));
    const name = variableNameOf(given);
    return name === given ? [] : `--matrix ${given} sets the variable ${name}`;
  });
}

function paddingWarnings(range: string): readonly string[] {
  const padded = /(?<![\d:])0\d+/.exec(range)?.[0];
  if (padded === undefined) return [];
  return [
    `--array drops leading zeros, so ${padded} becomes ${Number(padded)}; to pad the number, use $(printf %0${padded.length}d "$BLANKET_ITEM") in the command`,
  ];
}
