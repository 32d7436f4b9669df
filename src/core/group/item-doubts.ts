// A file's name decides how it is read. These checks find files that seem to have another format.

import { isTable } from "../input/is-table.ts";
import { isJsonArray } from "./item-file.ts";
import { type Heading, type ItemTable, variableNameOf } from "./item-table.ts";
import { invalidArray } from "./item-text.ts";
import type { Items } from "./items.ts";

/** Enough lines to tell a table from a list. */
const linesComparedMax = 20;
const cellCharactersMax = 40;

/** The CLI uploads a file of items under this name, after it has checked the file's format. */
export const checkedItemsName = "blanket-items";

/** Why a file that is read line by line seems to be something else. */
export function listDoubt(items: Items, fileName: string): string | undefined {
  if (isJsonArray(items))
    return `${fileName} looks like a JSON array, but is read line by line; convert it with jq -r '.[]'`;
  const length = Math.min(items.count, linesComparedMax);
  const lines = Array.from({ length }, (_unused, position) => items.at(position).text);
  if (!hasHeader(lines)) return undefined;
  return `${fileName} looks like a table, but is read line by line, including its header; pass --each-format table`;
}

function hasHeader([header = "", ...rows]: readonly string[]): boolean {
  return ["\t", ",", ";"].some((separator) => {
    const cellsOf = (line: string) => line.replaceAll(/"[^"]*"/g, "_").split(separator);
    const cells = cellsOf(header);
    const isHeader =
      cells.length > 1 && cells.every((cell) => /^\p{L}[\p{L}\w -]*$|^_$/u.test(cell));
    return isHeader && rows.length > 0 && rows.every((row) => cellsOf(row).length === cells.length);
  });
}

/**
 * The heading that makes the first row look like an item, which would never run. The row is a
 * header if a `used` name is in it, or if a cell is above numbers or files and none is a value.
 */
export function doubtedHeading(table: ItemTable, used: readonly string[]): Heading | undefined {
  const { headings } = table;
  if (headings.some(({ name }) => used.includes(name))) return undefined;
  const length = Math.min(table.count, linesComparedMax);
  const rows = Array.from({ length }, (_unused, position) => table.at(position).variables);
  const column = ({ name }: Heading) => rows.map((row) => row[name] ?? "");
  const value = headings.find((heading) => isValue(heading.cell, column(heading)));
  const hasTitle = headings.length > 1 && headings.some((one) => column(one).every(kindOf));
  return value ?? (hasTitle ? undefined : headings[0]);
}

/** Words that stand in for a number or a file. */
const valueWord = /^(?:none|null|na|nan|inf|auto|default|all|true|false|yes|no|on|off)$/i;

function isValue(cell: string, below: readonly string[]): boolean {
  const kind = kindOf(cell);
  const isLike = (other: string) =>
    kind
      ? kind === kindOf(other)
      : /\d/.test(cell) && withoutNumbers(cell) === withoutNumbers(other);
  return valueWord.test(cell) || below.some(isLike);
}

function kindOf(cell: string): "number" | "file" | undefined {
  if (/^-?[\d.]+(?:e-?\d+)?$/i.test(cell)) return "number";
  return /^\S*\/\S+$|\.[a-z]\w{0,4}$/i.test(cell) ? "file" : undefined;
}

function withoutNumbers(cell: string): string {
  return cell.replaceAll(/\d+/g, "0");
}

export function describeDoubt({ cell }: Heading, fileName: string): string {
  const shown = JSON.stringify(cell.slice(0, cellCharactersMax));
  return `the first row of ${fileName} is its header and would not run, but ${shown} may be an item, because the command uses no column by name`;
}

/** For callers that have no option for the format. @throws FIELD_INVALID */
export function assertHasHeader(items: Items, fileName: string, used: readonly string[]): void {
  const heading = "headings" in items ? doubtedHeading(items as ItemTable, used) : undefined;
  if (heading === undefined) return;
  throw invalidArray(
    `${describeDoubt(heading, fileName)}; if it is the header, add the comment "# $${heading.name}" to the command, or declare that variable. If each line is an item, name the file .txt.`,
  );
}

/** The names in a type's file and in a task's variables that may be those of columns. */
export function usesOf(document: unknown, variables: object = {}): readonly string[] {
  const { command, cleanup, environment, steps } = isTable(document) ? document : {};
  return namesIn(stringsIn([command, cleanup, environment, steps, variables]).join("\n"));
}

function stringsIn(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(stringsIn) : [];
}

/** As in `$name`, `{name}`, `{{.name}}`, `environ["name"]`, or alone on a line. */
const naming = /(?<=[${]|\{\{ {0,9}\.|env\.)\w+|(?<=["'])\w+(?=\\?["'])|^\w+$/gm;
/** As in `{First Name}`. */
const cellInBraces = /(?<=\{)[^{}\n]{1,100}(?=\})/g;

/** The variables that a text may name. */
export function namesIn(text: string): readonly string[] {
  const cells = text.match(cellInBraces) ?? [];
  return [...new Set([...(text.match(naming) ?? []), ...cells.map(variableNameOf)])];
}
