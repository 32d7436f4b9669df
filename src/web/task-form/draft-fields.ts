// The fields of a draft that the submit form and the schedule editor share: options and variables.

import { isMasked, maskValue } from "../../core/task-type/mask.ts";
import { entriesAt, type Fields, prefixed } from "../ui/draft-changes.ts";
import type { VariableRow } from "./changes.ts";
import { type OptionName, options, type Texts } from "./options.ts";

const optionPrefix = "option ";
const rowPrefixes = { variable: "variable ", secret: "secret " } as const;
type RowKind = keyof typeof rowPrefixes;

export function optionFields(texts: Texts): Fields {
  return prefixed(
    optionPrefix,
    Object.entries(texts).filter(([, text]) => text !== ""),
  );
}

export function optionsIn(fields: Fields): Texts {
  return Object.fromEntries(entriesAt(optionPrefix, fields));
}

/** For the rows that a form starts with. Each stays the same field if the user renames it. */
export function withOrigins(rows: readonly VariableRow[]): readonly VariableRow[] {
  return rows.map((row) => ({ ...row, origin: row.name }));
}

export function rowFields(kind: RowKind, rows: readonly VariableRow[]): Fields {
  const added = rows.filter(({ origin }) => origin === undefined);
  return prefixed(
    rowPrefixes[kind],
    rows.map((row) => [row.origin ?? `+${added.indexOf(row)}`, row]),
  );
}

export function rowsIn(kind: RowKind, fields: Fields): readonly VariableRow[] {
  return entriesAt<VariableRow>(rowPrefixes[kind], fields).map(([, row]) => row);
}

function optionOf(field: string) {
  if (!field.startsWith(optionPrefix)) return undefined;
  return options[field.slice(optionPrefix.length) as OptionName];
}

function isRow(field: string): boolean {
  return Object.values(rowPrefixes).some((prefix) => field.startsWith(prefix));
}

/** Undefined for the other fields of a form. */
export function taskFieldLabel(field: string, value: unknown): string | undefined {
  if (!isRow(field)) return optionOf(field)?.label;
  const name = (value as VariableRow | undefined)?.name.trim();
  return name || (field.startsWith(rowPrefixes.secret) ? "a new secret" : "a new variable");
}

/** Masks what the node would mask. Other fields stay as they are. */
export function storableTaskField(field: string, value: unknown): unknown {
  if (optionOf(field)?.hasSecrets) return maskedPairs(value as string);
  if (!isRow(field)) return value;
  const row = value as VariableRow;
  if (field.startsWith(rowPrefixes.secret)) return { ...row, value: "" };
  // A renamed row may still have the value that was typed for its first name.
  const named = storableValue(row.name.trim(), row.value);
  return { ...row, value: storableValue(row.origin ?? "", named) };
}

export function storableValue(name: string, value: string): string {
  return value === "" ? value : maskValue(name, value);
}

function maskedPairs(text: string): string {
  return text.replaceAll(
    /^([^=\n]*)=(.*)$/gm,
    (_line, name: string, value: string) => `${name}=${storableValue(name.trim(), value)}`,
  );
}

/** Whether the field's value is masked, so that it shows no change. */
export function hasMask(field: string, value: unknown): boolean {
  if (value === undefined) return false;
  if (isRow(field)) return isMasked((value as VariableRow).value);
  return optionOf(field)?.hasSecrets === true && (value as string).split(/[=\n]/).some(isMasked);
}
