// A file's name decides how it is read. These checks find files that seem to have another format.

import { isTable } from "../input/is-table.ts";
import { isJsonArray } from "./item-file.ts";
import type { ItemTable } from "./item-table.ts";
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
 * Why the first row of a table may be an item, which would never run. It is a header for certain
 * if `uses`, the task's commands and declared variables, names one of its columns.
 */
export function headerDoubt(table: ItemTable, fileName: string, uses: string): string | undefined {
  const { headings } = table;
  if (headings.some(({ name, cell }) => isNamed(name, uses) || uses.includes(`{${cell}}`)))
    return undefined;
  const first = table.count > 0 ? table.at(0).variables : undefined;
  const value = headings.find(({ name, cell }) => {
    const shape = shapeOf(cell);
    return headings.length === 1 || (shape && shape === shapeOf(first?.[name] ?? cell));
  });
  if (value === undefined) return undefined;
  const shown = JSON.stringify(value.cell.slice(0, cellCharactersMax));
  return `the first row of ${fileName} is its header and would not run, but ${shown} may be an item, because the command does not use $${value.name}`;
}

/** The texts of a type's file and of a task's variables that may name a column. */
export function usesOf(document: unknown, variables: object = {}): string {
  const { command, cleanup, environment, steps } = isTable(document) ? document : {};
  return stringsIn([command, cleanup, environment, steps, variables]).join("\n");
}

function stringsIn(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(stringsIn) : [];
}

/** As in `$name`, `{name}`, `{{.name}}`, `environ["name"]`, or alone on a line. */
function isNamed(name: string, uses: string): boolean {
  const reference = String.raw`(?:[$\{]|\{\{ *\.|env\.)${name}\b`;
  return new RegExp(String.raw`${reference}|["']${name}\\?["']|^${name}$`, "m").test(uses);
}

/** The kind of value that a cell has, or undefined for plain text. */
function shapeOf(cell: string): string | undefined {
  if (/^-?[\d.]+$/.test(cell)) return "number";
  if (/^\S*\/\S+$/.test(cell)) return "path";
  return (
    /\.[a-z]\w{0,4}$/i.exec(cell)?.[0] ??
    (/\d/.test(cell) ? cell.replaceAll(/\d+/g, "0") : undefined)
  );
}
