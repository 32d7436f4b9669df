// Neither parser keeps the text of a number, but an item such as the version 3.10 needs it.

import { isTable } from "../../core/input/is-table.ts";

type Table = Readonly<Record<string, unknown>>;

/** In valid TOML or JSON: a comment, a string, or a bare word with the `=` or `.` after a key. */
const tokenPattern =
  /#[^\r\n]*|"""(?:[^\\]|\\[^])*?"{3,5}|'''[^]*?'{3,5}|"(?:[^"\\]|\\.)*"|'[^']*'|[\w+-][\w.:+-]*(?:[ \t]*[=.])?/g;
const decimalPattern = /^[+-]?\d[\d_]*(?:\.[\d_]+)?(?:[eE][+-]?[\d_]+)?$/;

/**
 * Turns the numbers in `each`, `matrix` and `only_if` into strings if they would otherwise lose
 * their text. `parse` reads the document's `text` a second time, with such numbers in quotes.
 */
export function withWrittenNumbers(
  document: Table,
  text: string,
  parse: (text: string) => unknown,
): Table {
  const { steps } = document;
  if (!isTable(steps)) return document;
  const quoted = text.replaceAll(tokenPattern, quoteNumber);
  if (quoted === text) return document;
  const written = child(parse(quoted), "steps");
  const entries = Object.entries(steps).map(([name, step]) => {
    if (!isTable(step)) return [name, step];
    const keys = ["each", "matrix", "only_if"].filter((key) => typeof step[key] === "object");
    const values = keys.map((key) => [key, child(child(written, name), key) ?? step[key]]);
    return [name, { ...step, ...Object.fromEntries(values) }];
  });
  return { ...document, steps: Object.fromEntries(entries) };
}

/** Few programs read TOML's `1_000` or `0o17`, so these stay the numbers that they stand for. */
function quoteNumber(token: string): string {
  const digits = token.replaceAll("_", "");
  return decimalPattern.test(token) && String(Number(digits)) !== digits ? `"${digits}"` : token;
}

function child(table: unknown, key: string): unknown {
  return isTable(table) ? table[key] : undefined;
}
