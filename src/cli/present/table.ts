import { harmless } from "../../present/harmless.ts";
import { paint, type Colour } from "./colour.ts";
import { displayWidth, fit } from "./width.ts";

export interface Screen {
  /** Terminal width. Undefined if output is piped, which means no limit. */
  readonly columns: number | undefined;
  readonly colour: boolean;
  /** Users' text is escaped on a terminal, and unchanged in a pipe. */
  readonly isTerminal?: boolean;
}

/** `isWide` adds columns. */
export type ListScreen = Screen & { readonly now: number; readonly isWide?: boolean };

/** Colour only reinforces the text. It never carries meaning alone. */
export interface Cell {
  readonly text: string;
  readonly colour?: Colour | undefined;
}

const gap = "  ";

/** If the table is wider than the terminal, the last column is truncated. */
export function renderTable(
  headings: readonly string[],
  rows: readonly (readonly (Cell | string)[])[],
  screen: Screen,
): string {
  return renderRows([headings, ...rows], screen);
}

/** Like {@link renderTable}, without a header row. */
export function renderRows(rows: readonly (readonly (Cell | string)[])[], screen: Screen): string {
  const cells = rows.map((row) => row.map(toCell));
  const widths = (rows[0] ?? []).map((_cell, column) =>
    cells.reduce((most, row) => Math.max(most, displayWidth(row[column]?.text ?? "")), 0),
  );
  return cells.map((row) => `${renderRow(row, widths, screen)}\n`).join("");
}

function toCell(cell: Cell | string): Cell {
  return typeof cell === "string"
    ? { text: harmless(cell) }
    : { text: harmless(cell.text), colour: cell.colour };
}

function renderRow(row: readonly Cell[], widths: readonly number[], screen: Screen): string {
  const last = widths.length - 1;
  const used = widths.slice(0, last).reduce((sum, width) => sum + width + gap.length, 0);
  const left = Math.max((screen.columns ?? Infinity) - used, 0);
  const texts = row.map((cell, column) => {
    const text = column === last ? fit(cell.text, left) : cell.text;
    const padding = " ".repeat(Math.max((widths[column] ?? 0) - displayWidth(text), 0));
    return paint(text, cell.colour, screen.colour) + (column === last ? "" : padding);
  });
  return texts.join(gap).trimEnd();
}
