// CSV and TSV as spreadsheets save them. @see docs/arrays.md
import { limits } from "../limits.ts";
import { isVariableName, nameAdvice } from "../task-type/variable.ts";
import { numbered } from "./inline-items.ts";
import { assertItemFits, createOffsets, isBlank, type ItemText } from "./item-text.ts";
import type { Item, Items } from "./items.ts";

const quote = 0x22;
const lineFeed = 0x0a;
const carriageReturn = 0x0d;

/** The separator of a table with one column. */
const noSeparator = -1;

interface Table extends ItemText {
  /** A UTF-16 code unit. */
  readonly separator: number;
  /** The header has a space after each separator, as in `a, b`, so such spaces are not data. */
  readonly isSpaced: boolean;
}

/** The variable of each column, or undefined if its header cell is empty. */
export type Columns = readonly (string | undefined)[];

/** A header cell as it is written, and the variable that its column sets. */
export interface Heading {
  readonly cell: string;
  readonly name: string;
}

export interface ItemTable extends Items {
  readonly columns: Columns;
  readonly headings: readonly Heading[];
}

/** @throws FIELD_INVALID */
export function readTable(source: ItemText): ItemTable {
  const { text } = source;
  if (text.includes("\0")) {
    throw source.errorAt(0, "is not CSV or TSV, because the file has NUL bytes: save it as CSV.");
  }
  const [hint = "", named] = /^"?sep=(.)"?[,;\t]*(?:\r\n?|\n|$)/i.exec(text) ?? [];
  const header = headerOf(text.slice(hint.length));
  const separator = named ?? detectSeparator(header);
  const cells = separator === undefined ? [] : header.split(separator).slice(1);
  const table = {
    ...source,
    separator: separator?.charCodeAt(0) ?? noSeparator,
    isSpaced: cells.length > 0 && cells.every((cell) => cell.startsWith(" ")),
  };
  const starts = createOffsets();
  let columns: Columns | undefined;
  let written: readonly string[] = [];
  for (let start = hint.length; start < text.length;) {
    const { end, isEmpty } = checkRow(table, start, columns);
    if (!isEmpty && columns === undefined) {
      columns = readHeader(table, start);
      written = cellsOf(table, start);
    } else if (!isEmpty) starts.push(start);
    start = end + 1;
  }
  const names = columns ?? [];
  return {
    ...numbered(starts.count, (position) => itemOf(table, names, starts.at(position))),
    columns: names,
    headings: names.flatMap((name, at) => (name ? { name, cell: written[at]?.trim() ?? "" } : [])),
  };
}

/** The first line that is not empty, without its quoted cells. */
function headerOf(text: string): string {
  const first = Math.max(0, text.search(/[^\s,;"]/));
  const start = Math.max(text.lastIndexOf("\n", first), text.lastIndexOf("\r", first)) + 1;
  const [header = ""] = text
    .slice(start, start + limits.itemBytesMax)
    .replaceAll(/(?<=^|[,;\t] ?)(?:"[^"]*")+/g, "_")
    .split(/[\r\n]/, 1);
  return header;
}

/** A tab if there is one, or else the more frequent of `,` and `;`. */
function detectSeparator(header: string): string | undefined {
  if (header.includes("\t")) return "\t";
  const [commas, semicolons] = [header.split(",").length - 1, header.split(";").length - 1];
  if (commas + semicolons === 0) return undefined;
  return commas > semicolons ? "," : ";";
}

/** The offset of the cell after the separator at `end`. */
function nextCell({ text, isSpaced }: Table, end: number): number {
  let start = end + 1;
  if (isSpaced) while (text[start] === " ") start += 1;
  return start;
}

/** The offset of the separator or line end after the cell at `start`. */
function cellEnd(table: Table, start: number): number {
  const { text, separator } = table;
  const isQuoted = text.charCodeAt(start) === quote;
  const from = isQuoted ? closingQuote(table, start) + 1 : start;
  let end = from;
  for (; end < text.length; end += 1) {
    const code = text.charCodeAt(end);
    if (code === separator || code === lineFeed || code === carriageReturn) break;
  }
  if (isQuoted && !isBlank(text, from, end)) {
    throw table.errorAt(from, 'has text after a closing quote: write a quote in a cell as "".');
  }
  return end;
}

function closingQuote(table: Table, start: number): number {
  const { text } = table;
  for (let at = text.indexOf('"', start + 1); at !== -1; at = text.indexOf('"', at + 2)) {
    if (text.charCodeAt(at + 1) !== quote) return at;
  }
  throw table.errorAt(start, "opens a quote that is never closed: add the closing quote.");
}

function isEmptyCell({ text }: Table, start: number, end: number): boolean {
  if (text.charCodeAt(start) !== quote) return isBlank(text, start, end);
  return text.charCodeAt(start + 1) === quote && isBlank(text, start + 2, end);
}

/** Validates a row without building its cells. `columns` is undefined before the header. */
function checkRow(
  table: Table,
  start: number,
  columns: Columns | undefined,
): { end: number; isEmpty: boolean } {
  let isEmpty = true;
  for (let from = start, column = 0; ; column += 1) {
    const end = cellEnd(table, from);
    if (!isEmptyCell(table, from, end)) {
      isEmpty = false;
      if (table.separator === noSeparator) assertOneCell(table, from, end);
      if (columns !== undefined && columns[column] === undefined) {
        throw table.errorAt(from, unnamedColumn(column, columns));
      }
    }
    if (table.text.charCodeAt(end) !== table.separator) {
      if (!isEmpty) assertItemFits(table, start, end);
      return { end, isEmpty };
    }
    from = nextCell(table, end);
  }
}

/** Otherwise a title above a table would pass for the header of a single column. */
function assertOneCell(table: Table, start: number, end: number): void {
  const cell = table.text.slice(start, end);
  if (cell.startsWith('"') || !/[,;\t]/.test(cell)) return;
  throw table.errorAt(
    start,
    "has several cells, but the header has one: remove any title above the header, or put quotes around the value.",
  );
}

function unnamedColumn(column: number, columns: Columns): string {
  return column < columns.length
    ? `has a value in column ${column + 1}, which has no name: name it in the header, which must be the first row.`
    : `has more cells than the header's ${columns.length}: put quotes around a cell that contains the separator.`;
}

function cellsOf(table: Table, start: number): readonly string[] {
  const cells: string[] = [];
  for (let from = start; ;) {
    const end = cellEnd(table, from);
    const cell = table.text.slice(from, end);
    const isQuoted = cell.startsWith('"');
    cells.push(isQuoted ? cell.slice(1, cell.lastIndexOf('"')).replaceAll('""', '"') : cell);
    if (table.text.charCodeAt(end) !== table.separator) return cells;
    from = nextCell(table, end);
  }
}

function readHeader(table: Table, start: number): Columns {
  const seen = new Set<string>();
  return cellsOf(table, start).map((cell) => {
    if (cell.trim() === "") return undefined;
    const name = variableNameOf(cell);
    const fault = nameFault(name, seen);
    if (fault !== undefined) {
      const shown = JSON.stringify(cell.slice(0, limits.valueCharactersMax));
      throw table.errorAt(start, `is the header, and its column ${shown} ${fault}.`);
    }
    seen.add(name);
    return name;
  });
}

/**
 * Drops accents and joins the runs of letters, digits and `_` with `_`, so `First Name` becomes
 * `First_Name`. A leading digit gets a `_` before it.
 */
export function variableNameOf(cell: string): string {
  const words = cell.normalize("NFKD").replaceAll(/\p{M}/gu, "").match(/\w+/g) ?? [];
  return words.join("_").replace(/^\d/, "_$&");
}

/** Names the variables of a matrix as those of a table's header. `refuse` gets a name's fault. */
export function namedAxes<Values>(
  axes: readonly (readonly [string, Values])[],
  refuse: (given: string, fault: string) => never,
): Record<string, Values> {
  const named = new Map<string, Values>();
  for (const [given, values] of axes) {
    const name = variableNameOf(given);
    const fault = named.has(name)
      ? `sets ${name} twice, so list all its values once`
      : nameFault(name, new Set());
    if (fault !== undefined) refuse(given, fault);
    named.set(name, values);
  }
  return Object.fromEntries(named);
}

function nameFault(name: string, seen: ReadonlySet<string>): string | undefined {
  if (!isVariableName(name)) return `cannot name a variable: ${nameAdvice}`;
  if (name.startsWith("BLANKET_")) return "starts with BLANKET_, which is reserved: rename it";
  if (seen.has(name)) return `is the second that sets the variable ${name}: rename one of them`;
  return undefined;
}

/** The missing cells of a short row are empty. */
function itemOf(table: Table, columns: Columns, start: number): Item {
  const cells = cellsOf(table, start);
  const pairs = columns.flatMap((name, column) =>
    name === undefined ? [] : [[name, cells[column] ?? ""] as const],
  );
  return { text: pairs[0]?.[1] ?? "", variables: Object.fromEntries(pairs) };
}
