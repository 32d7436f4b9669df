import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

import { useLoader } from "../../api/use-query.ts";
import { usePlaceNote } from "../../app/place.ts";
import { changed, type Filter } from "./filter.ts";
import { cursorOf, type Fold, lineOf, placeOf, type RowWindow } from "./row-window.ts";
import { countTasks } from "./use-counts.ts";
import { listTasks } from "./use-rows.ts";
import { linePx } from "./use-virtual-lines.ts";

/** The task at the top of the view. */
interface TopTask {
  readonly id: string;
  readonly createdAt: string;
  /** How many lines the view starts below it: a part of one, or also some of its members. */
  readonly linesBelow: number;
}

/** The most tasks that one request lists. */
const twinsMax = 10_000;

/**
 * After Back, the scroll position of the task that was at the top of the view. Tasks come and go
 * meanwhile, and only those near the view are loaded, so the node counts the ones above it.
 */
export function useReturnTop(
  scroller: RefObject<HTMLElement | null>,
  filter: Filter,
  window: RowWindow | undefined,
  folds: readonly Fold[],
): number | undefined {
  const top = usePlaceNote("top task", (): TopTask | undefined => {
    const line = (scroller.current?.scrollTop ?? 0) / linePx.value;
    const { position } = placeOf(Math.floor(line), folds);
    const task = window?.rows[position - window.start];
    if (line === 0 || task === undefined) return undefined;
    return { id: task.id, createdAt: task.createdAt, linesBelow: line - lineOf(position, folds) };
  });
  const { data: position } = useLoader(
    top && JSON.stringify([top, filter]),
    async (signal) => top && positionOf(top, filter, signal),
    { everyMs: Infinity },
  );
  if (top === undefined || position === undefined) return undefined;
  return (lineOf(position, folds) + top.linesBelow) * linePx.value;
}

async function positionOf(task: TopTask, filter: Filter, signal: AbortSignal): Promise<number> {
  const later = new Date(Date.parse(task.createdAt) + 1).toISOString();
  // The tasks of one submission can have the same time, and a count takes no cursor.
  const twinsAbove = { createdBefore: later, cursor: cursorOf(task), limit: twinsMax };
  const [newer, twins] = await Promise.all([
    countTasks(changed(filter, { createdAfter: later }), signal),
    listTasks(filter, twinsAbove, signal),
  ]);
  return newer + twins.length;
}

/** Keeps the rows in view still when a group above them changes its size. */
export function useStillRows(
  scroller: RefObject<HTMLElement | null>,
  folds: readonly Fold[],
): void {
  const previous = useRef(folds);
  useLayoutEffect(() => {
    const before = previous.current;
    previous.current = folds;
    const element = scroller.current;
    if (!element) return;
    const { position } = placeOf(Math.floor(element.scrollTop / linePx.value), before);
    const addedLines = lineOf(position, folds) - lineOf(position, before);
    if (addedLines !== 0) element.scrollTop += addedLines * linePx.value;
  }, [JSON.stringify(folds)]);
}
