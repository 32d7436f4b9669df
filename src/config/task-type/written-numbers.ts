// Neither parser keeps the text of a number, but an item such as the version 3.10 needs it.

import { isTable } from "../../core/input/is-table.ts";

type Table = Readonly<Record<string, unknown>>;

/** In valid TOML or JSON: a comment, a string, or a bare word with the `=` or `.` after a key. */
const tokenPattern =
  /#[^\r\n]*|"""(?:[^\\]|\\[^])*?"{3,5}|'''[^]*?'{3,5}|"(?:[^"\\]|\\.)*"|'[^']*'|[\w+-][\w.:+-]*(?:[ \t]*[=.])?/g;
const decimalPattern = /^[+-]?\d[\d_]*(?:\.[\d_]+)?(?:[eE][+-]?[\d_]+)?$/;

/**
 * Turns the numbers in `each`, `matrix`, `only_if` and `labels` into strings if they would lose
 * their text. `parse` reads the document's `text` a second time, with such numbers in quotes.
 */
export function withWrittenNumbers(
  document: Table,
  text: string,
  parse: (text: string) => unknown,
): Table {
  const { steps, schedule, labels } = document;
  if ((steps ?? schedule ?? labels) === undefined) return document;
  const quoted = text.replaceAll(tokenPattern, quoteNumber);
  if (quoted === text) return document;
  const written = parse(quoted);
  const restore = (list: string, key: string | number, table: unknown) =>
    isTable(table) ? withTexts(table, child(child(written, list), key)) : table;
  const result = { ...withTexts(document, written) };
  if (isTable(steps)) {
    const entries = Object.entries(steps).map(([name, step]) => [
      name,
      restore("steps", name, step),
    ]);
    result["steps"] = Object.fromEntries(entries);
  }
  if (Array.isArray(schedule))
    result["schedule"] = schedule.map((table, index) => restore("schedule", index, table));
  return result;
}

function withTexts(table: Table, written: unknown): Table {
  const keys = ["each", "matrix", "only_if", "labels"].filter(
    (key) => typeof table[key] === "object",
  );
  const values = keys.map((key) => [key, child(written, key) ?? table[key]]);
  return { ...table, ...Object.fromEntries(values) };
}

/** Few programs read TOML's `1_000` or `0o17`, so these stay the numbers that they stand for. */
function quoteNumber(token: string): string {
  const digits = token.replaceAll("_", "");
  return decimalPattern.test(token) && String(Number(digits)) !== digits ? `"${digits}"` : token;
}

function child(parent: unknown, key: string | number): unknown {
  return isTable(parent) || Array.isArray(parent) ? Reflect.get(parent, key) : undefined;
}
