import type { Line } from "./buffer.ts";

/** Every new piece of output measures all lines again. */
const measured = new WeakMap<Line, { readonly columns: number; readonly rows: number }>();

/** Estimates how many rows a line takes when it wraps after spaces, or else inside a word. */
export function rowsOf(line: Line, columns: number): number {
  if (line.columns <= columns) return 1;
  const known = measured.get(line);
  if (known?.columns === columns) return known.rows;
  const { text } = line;
  let rows = 1;
  for (let start = 0; text.length - start > columns; rows++)
    start += text.slice(start, start + columns).lastIndexOf(" ") + 1 || columns;
  // Tabs and wide characters take more columns than the text's length says.
  rows = Math.max(rows, Math.ceil(line.columns / columns));
  measured.set(line, { columns, rows });
  return rows;
}
