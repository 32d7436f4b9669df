// Neither parser keeps the text of a number or a time, but a value such as the version 3.10 needs
// it.

import { isTable } from "../../core/input/is-table.ts";

type Table = Readonly<Record<string, unknown>>;

/** In valid TOML or JSON: a comment, a string, or a bare word with the `=` or `.` after a key. */
const tokenPattern =
  /#[^\r\n]*|"""(?:[^\\]|\\[^])*?"{3,5}|'''[^]*?'{3,5}|"(?:[^"\\]|\\.)*"|'[^']*'|(?:\d{4}-\d\d-\d\d (?=\d\d:))?[\w+-][\w.:+-]*(?:[ \t]*[=.])?/g;
const decimalPattern = /^[+-]?\d[\d_]*(?:\.[\d_]+)?(?:[eE][+-]?[\d_]+)?$/;
const timeOrSpecialPattern = /^(?:[\d-]+[Tt ])?\d\d:|^[+-]?(?:inf|nan)$/;

/**
 * Turns the numbers and times that a task gets as text into strings, if they would lose their
 * text. `parse` reads the document's `text` a second time, with such values in quotes.
 */
export function withWrittenNumbers(
  document: Table,
  text: string,
  parse: (text: string) => unknown,
): Table {
  const { steps, schedule, labels, environment } = document;
  if ((steps ?? schedule ?? labels ?? environment) === undefined) return document;
  const quoted = text.replaceAll(tokenPattern, quoteValue);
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
  const keys = ["each", "matrix", "only_if", "labels", "environment"].filter(
    (key) => typeof table[key] === "object",
  );
  const values = keys.map((key) => [key, withIntegers(child(written, key), table[key])]);
  return { ...table, ...Object.fromEntries(values) };
}

/** The default of a variable with `type = "integer"` may be written as `1e6`. */
function withIntegers(written: unknown, parsed: unknown): unknown {
  const defaults = child(parsed, "default");
  if (!isTable(written) || !Array.isArray(defaults)) return written ?? parsed;
  const entries = defaults.map((entry: unknown, index) =>
    child(entry, "type") === "integer" ? entry : child(written["default"], index),
  );
  return { ...written, default: entries };
}

/** Few programs read TOML's `1_000` or `0o17`, so these stay the numbers that they stand for. */
function quoteValue(token: string): string {
  if (timeOrSpecialPattern.test(token)) return `"${token}"`;
  const digits = token.replaceAll("_", "");
  return decimalPattern.test(token) && String(Number(digits)) !== digits ? `"${digits}"` : token;
}

function child(parent: unknown, key: string | number): unknown {
  return isTable(parent) || Array.isArray(parent) ? Reflect.get(parent, key) : undefined;
}
