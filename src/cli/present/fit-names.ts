import { displayWidth, fit } from "./width.ts";

/** The name column never gets narrower than this, and leaves this much to a longer detail. */
const nameColumnsMin = 12;
const detailColumnsMin = 22;

type Row = readonly (string | { readonly text: string })[];

/**
 * Truncates column 1, the name, so that it shares the terminal's width with the last column, the
 * detail. Row 0 has the headings.
 */
export function fitNames<R extends Row>(
  rows: readonly R[],
  columns: number,
): (R[number] | string)[][] {
  const textOf = (cell: Row[number] = "") => (typeof cell === "string" ? cell : cell.text);
  const widths = (rows[0] ?? []).map((_heading, column) =>
    rows.reduce((most, row) => Math.max(most, displayWidth(textOf(row[column]))), 0),
  );
  const detail = Math.min(widths.pop() ?? 0, detailColumnsMin);
  const others = widths.toSpliced(1, 1).reduce((sum, width) => sum + width + 2, 0);
  const room = Math.max(columns - others - (detail === 0 ? 0 : detail + 2), nameColumnsMin);
  return rows.map((row) =>
    row.map((cell, column) => (column === 1 ? fit(textOf(cell), room) : cell)),
  );
}
