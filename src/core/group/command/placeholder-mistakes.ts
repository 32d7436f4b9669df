// Placeholders and variables that would silently stay text or be empty.

import { BlanketError, orUndefined } from "../../errors.ts";
import { otherLanguageOf } from "../../task-type/shebang.ts";
import { scanShell } from "../../task-type/shell-scan.ts";
import { assignedIn } from "../step-text.ts";
import { columnFormsIn, type Header, isScript } from "./braces.ts";
import { itemFormsIn } from "./item-placeholder.ts";

/** Whether an error speaks of the CLI's flags, or of the fields of a request or a form. */
export type Wording = "flags" | "fields";

/** The parts of a submission in which people write placeholders by mistake. */
export interface FillFields {
  readonly environment?: Readonly<Record<string, unknown>> | undefined;
  readonly outputs?: readonly string[] | undefined;
  readonly checkpointPaths?: readonly string[] | undefined;
  readonly cwd?: string | undefined;
  /** The names of the variables that the task gets besides `environment`. */
  readonly otherVariables?: readonly string[] | undefined;
}

const shellVariable = /^(?:PATH|HOME|USER|SHELL|LANG|PWD|HOSTNAME|RANDOM|SECONDS|UID)$/;

const flagOf = { outputs: "--output", checkpointPaths: "--checkpoint", cwd: "--cwd" } as const;

/** @throws COMMAND_INVALID */
export function assertPlaceholdersWork(
  command: readonly string[],
  header: Header,
  fields: FillFields,
  wording: Wording,
): void {
  assertNoneInFields(fields, header, wording);
  const { columns } = header;
  const { environment = {}, otherVariables = [] } = fields;
  const given = [...Object.keys(environment), ...otherVariables];
  const set = new Set([...columns, ...given, ...assignedIn(command.join(" "))]);
  for (const name of expandedIn(command)) {
    const column = columns.find((one) => one?.toLowerCase() === name.toLowerCase());
    if (column === undefined || set.has(name) || shellVariable.test(name)) continue;
    const how = wording === "flags" ? "with -e" : "as a variable";
    const message = `$${name} is not set, because the column is named ${column}; write {${column}}, or set ${name} ${how}.`;
    throw new BlanketError("COMMAND_INVALID", message, { field: "command" });
  }
}

/** Only the command of an array is filled in. @throws COMMAND_INVALID */
export function assertNoneInFields(fields: FillFields, header: Header, wording: Wording): void {
  function refuse(field: string, place: string, text: string, advice: (form: string) => string) {
    const [form] = [...itemFormsIn(text), ...columnFormsIn(text, header)];
    if (form === undefined) return;
    const message = `${form} is not replaced in ${place}; ${advice(form)}.`;
    throw new BlanketError("COMMAND_INVALID", message, { field });
  }
  const placeOf = (field: keyof typeof flagOf) => (wording === "flags" ? flagOf[field] : field);
  for (const field of ["outputs", "checkpointPaths"] as const) {
    for (const glob of fields[field] ?? [])
      refuse(field, placeOf(field), glob, () => "use * instead");
  }
  refuse("cwd", placeOf("cwd"), fields.cwd ?? "", cdAdvice);
  for (const [name, value] of Object.entries(fields.environment ?? {})) {
    if (typeof value !== "string" || (value !== "{}" && isJson(value))) continue;
    const place = wording === "flags" ? `-e ${name}` : `the variable ${name}`;
    const forJson = value === "{}" ? ", or write { } for empty JSON" : "";
    const advice = `set ${name} at the start of the command line${forJson}`;
    refuse("environment", place, value, () => advice);
  }
}

function cdAdvice(form: string): string {
  return `start the command with cd, as in 'cd ${form} && make'`;
}

function isJson(text: string): boolean {
  return orUndefined(() => JSON.parse(text) as unknown) !== undefined;
}

/** The matches of `pattern` in a command line that have one of these `places`. */
export function matchesAt(
  line: string,
  pattern: RegExp,
  places: readonly string[],
): readonly string[] {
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
