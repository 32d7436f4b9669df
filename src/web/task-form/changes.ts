// Turns a form's input into JSON Merge Patch (RFC 7396). A patch has only what the user changed, so
// the node keeps masked values, fields that the form lacks, and other users' changes.

import { BlanketError } from "../../core/errors.ts";
import { isMasked, masked } from "../../core/task-type/mask.ts";
import { type OptionName, optionNames, options, type Texts } from "./options.ts";
import { nested, readOption } from "./texts.ts";

export interface VariableRow {
  readonly name: string;
  readonly value: string;
  /** The name that it had when the form opened. Absent if the user has added the row. */
  readonly origin?: string;
}

type Pairs = Readonly<Record<string, string>>;
type Patch = Readonly<Record<string, unknown>>;

export function changedOptions(before: Texts, after: Texts): OptionName[] {
  return optionNames.filter((name) => textOf(before, name) !== textOf(after, name));
}

/** @throws FIELD_INVALID with the option's name as the field */
export function optionChanges(before: Texts, after: Texts): Patch {
  const changes = changedOptions(before, after).map((name) => {
    const { kind, whenCleared = null, hasSecrets } = options[name];
    if (kind !== "pairs") return { name, value: valueOf(after, name) ?? whenCleared };
    const [from, to] = [before, after].map((texts) => valueOf(texts, name) as Pairs | undefined);
    if (hasSecrets) assertUnmasked(from ?? {}, to ?? {}, name);
    return { name, value: pairChanges(from ?? {}, to ?? {}) };
  });
  const patch = nested(changes);
  const hasRule = optionNames.some(
    (name) => options[name].inside === "notify" && textOf(after, name) !== "",
  );
  // An empty rule would turn off the type's rule too.
  return "notify" in patch && !hasRule ? { ...patch, notify: null } : patch;
}

function textOf(texts: Texts, name: OptionName): string {
  return texts[name]?.trim() ?? "";
}

function valueOf(texts: Texts, name: OptionName): unknown {
  if (textOf(texts, name) === "") return undefined;
  const reading = readOption(name, textOf(texts, name));
  if ("problem" in reading) throw invalid(name, reading.problem);
  return reading.value;
}

export function rowsOf(environment: Pairs): VariableRow[] {
  return Object.entries(environment).map(([name, value]) => ({ name, value }));
}

export function emptyRows(names: readonly string[] = []): readonly VariableRow[] {
  return names.map((name) => ({ name, value: "" }));
}

/** @throws FIELD_INVALID if a name is missing or repeated, or a new value contains a mask */
export function variableChanges(
  before: readonly VariableRow[],
  after: readonly VariableRow[],
): Patch {
  const [from, to] = [environmentOf(before), environmentOf(after)];
  assertUnmasked(from, to, "environment");
  const environment = pairChanges(from, to);
  return Object.keys(environment).length === 0 ? {} : { environment };
}

function environmentOf(rows: readonly VariableRow[]): Pairs {
  const values = new Map<string, string>();
  for (const { name: typed, value } of rows) {
    const name = typed.trim();
    if (name === "" && value === "") continue;
    if (name === "") throw invalid("environment", "A variable has no name. Enter one.");
    if (values.has(name))
      throw invalid("environment", `The variable ${name} is set twice. Remove one of them.`);
    values.set(name, value);
  }
  return Object.fromEntries(values);
}

/** A removed entry is null. */
export function pairChanges(before: Pairs, after: Pairs): Readonly<Record<string, string | null>> {
  return Object.fromEntries([
    ...Object.keys(before).flatMap((name) => (Object.hasOwn(after, name) ? [] : [[name, null]])),
    ...Object.entries(after).filter(([name, value]) => before[name] !== value),
  ]);
}

/** The node would store the mask in place of the value that it hides. */
function assertUnmasked(before: Pairs, after: Pairs, field: string): void {
  for (const [name, value] of Object.entries(after)) {
    const hasMask = isMasked(value) || (before[name] === masked && value.includes(masked));
    if (!hasMask || value === before[name]) continue;
    const subject = name === "DEFAULT_COMMAND" ? "The command" : name;
    throw invalid(
      field,
      `${subject} contains ${masked} in place of a hidden value. Type the real value, or undo the change.`,
    );
  }
}

export function invalid(field: string, message: string): BlanketError {
  return new BlanketError("FIELD_INVALID", message, { field });
}
