import { isSecretName, masked } from "../../core/task-type/mask.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { displayWidth, fit, harmless } from "./width.ts";

/** `NAME=value`, `--name=value` or `--name value`, up to the start of the value. */
const setting = /(?<![\w-])(?:([\w-]+)=|(--[\w-]+) (?!-))/g;
const shellWord = /^(?:'[^']*'?|"[^"]*"?|\\.|[^ '"])*/;

/** Of a command, only this many characters are shown. */
const charactersMax = 1_000;

/** The task's name, or else its command, or else its type and variables. Always one line. */
export function taskName(task: TaskView): string {
  // A 0.1.0 node sends no name.
  return task.name ? harmless(task.name) : commandText(task.type, task.defaultEnv);
}

/** The command, or else the type and its variables. Always one line. */
export function commandText(type: string, defaultEnv: TaskView["defaultEnv"]): string {
  const command = type === "bash_task" ? defaultEnv["DEFAULT_COMMAND"]?.trim() : undefined;
  const text =
    command || [type, ...Object.entries(defaultEnv).map((pair) => pair.join("="))].join(" ");
  const start = text.length > charactersMax ? `${text.slice(0, charactersMax)}…` : text;
  return maskSettings(harmless(start).replaceAll(/\s+/g, " ").trim());
}

/** The node masks variables by their names, but does not look for such names inside a command. */
function maskSettings(line: string): string {
  let shown = "";
  let from = 0;
  for (const { 0: whole, 1: variable, 2: flag, index } of line.matchAll(setting)) {
    if (index < from || !isSecretName(variable ?? flag ?? "")) continue;
    const start = index + whole.length;
    shown += line.slice(from, start) + masked;
    from = start + (shellWord.exec(line.slice(start))?.[0].length ?? 0);
  }
  return shown + line.slice(from);
}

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
