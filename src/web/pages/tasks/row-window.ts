// The part of a long list that the page has loaded. It grows by cursors, not offsets, so no row
// moves, repeats or is skipped when tasks enter or leave the list elsewhere.

import type { TaskView } from "../../../core/task/task-view.ts";

/** A removed task keeps its row until the list follows the newest tasks again. */
export type Listed = TaskView & { readonly isRemoved?: true };

export interface RowWindow {
  /** The position of the first row in the whole list. */
  readonly start: number;
  readonly rows: readonly Listed[];
  /** No task follows the last row. */
  readonly isAtEnd: boolean;
}

/** Positions in the whole list, both inclusive. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

export type Step =
  | { readonly kind: "jump"; readonly offset: number; readonly limit: number }
  | { readonly kind: "older" | "newer"; readonly edge: TaskView; readonly limit: number };

const pageRows = 60;
/** Loading starts when the view is this close to an edge of the window. */
const marginRows = 20;
export const windowRowsMax = 400;

/** The request that brings the window closer to covering the range, if it needs one. */
export function nextStep(
  { start, rows, isAtEnd }: RowWindow,
  { from, to }: Range,
): Step | undefined {
  const [first, last, end] = [rows[0], rows.at(-1), start + rows.length];
  if (isAtEnd && (end === 0 || from >= end)) return undefined;
  if (!first || !last || to < start - pageRows || from > end + pageRows) {
    const offset = Math.max(0, from - marginRows);
    return { kind: "jump", offset, limit: to + 2 * marginRows - offset };
  }
  if (!isAtEnd && to + marginRows >= end) return { kind: "older", edge: last, limit: pageRows };
  if (start === 0 || from - marginRows >= start) return undefined;
  return { kind: "newer", edge: first, limit: Math.min(pageRows, start) };
}

/** The `cursor` of a list that continues after this task. */
export function cursorOf({ createdAt, id }: Pick<TaskView, "createdAt" | "id">): string {
  return `${Date.parse(createdAt)}-${id}`;
}

/** `tasks` is the response for the step: newest first, except for a `newer` step. */
export function afterStep(window: RowWindow, step: Step, tasks: readonly TaskView[]): RowWindow {
  const isShort = tasks.length < step.limit;
  if (step.kind === "jump") return { start: step.offset, rows: tasks, isAtEnd: isShort };
  if (step.kind === "older") {
    const rows = [...window.rows, ...tasks];
    const dropped = Math.max(0, rows.length - windowRowsMax);
    return { start: window.start + dropped, rows: rows.slice(dropped), isAtEnd: isShort };
  }
  const rows = [...tasks.toReversed(), ...window.rows];
  return {
    start: isShort ? 0 : window.start - tasks.length,
    rows: rows.slice(0, windowRowsMax),
    isAtEnd: window.isAtEnd && rows.length <= windowRowsMax,
  };
}

/** Updates the rows with these ids in place. Those missing from `tasks` have been removed. */
export function refreshed(
  window: RowWindow,
  ids: readonly string[],
  tasks: readonly TaskView[],
): RowWindow {
  const [asked, found] = [new Set(ids), new Map(tasks.map((task) => [task.id, task]))];
  const rows = window.rows.map((row): Listed => {
    if (!asked.has(row.id)) return row;
    const [task, { foldedRuns }] = [found.get(row.id), row];
    return task ? { ...task, ...(foldedRuns && { foldedRuns }) } : { ...row, isRemoved: true };
  });
  return { ...window, rows };
}

/** The length of the whole list. `count` may be out of date, so the window overrules it. */
export function lengthOf({ start, rows, isAtEnd }: RowWindow, count: number): number {
  if (rows.length === 0) return Math.min(start, count);
  return isAtEnd ? start + rows.length : Math.max(count, start + rows.length + 1);
}

/** A group whose members take `size` extra lines after its row at `position`. */
export interface Fold {
  readonly id: string;
  readonly position: number;
  readonly size: number;
}

/** A task of the list, or the line `member` under the unfolded group at `position`. */
export interface Place {
  readonly position: number;
  readonly fold?: Fold;
  readonly member?: number;
}

/** Finds what a line on the screen shows. `folds` is sorted by position. */
export function placeOf(line: number, folds: readonly Fold[]): Place {
  let position = line;
  for (const fold of folds) {
    if (position <= fold.position) break;
    const member = position - fold.position - 1;
    if (member < fold.size) return { position: fold.position, fold, member };
    position -= fold.size;
  }
  return { position };
}

/** The line on the screen that shows the task at this position. */
export function lineOf(position: number, folds: readonly Fold[]): number {
  const above = folds.filter((fold) => fold.position < position);
  return above.reduce((line, { size }) => line + size, position);
}
