import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { canChange } from "../../app/caller.ts";
import { visit } from "../../app/place.ts";
import { useKeys } from "../../ui/use-keys.ts";
import { type Filter, queryOf } from "./filter.ts";
import { type Fold, lengthOf, type Listed, placeOf } from "./row-window.ts";
import { type Selection, useSelection } from "./selection.tsx";
import { type Counts, useCounts } from "./use-counts.ts";
import { type Folds, useFolds } from "./use-folds.ts";
import { useLineFocus } from "./use-line-focus.ts";
import { useReturnTop, useStillRows } from "./use-list-place.ts";
import { type Rows, useRows } from "./use-rows.ts";
import { linePx, linesMax, useVirtualLines, type VirtualLines } from "./use-virtual-lines.ts";

/** What a line shows: a task, the link under a group's members, or nothing yet. */
export interface Line {
  readonly task: Listed | undefined;
  /** Set for the lines under an unfolded group. */
  readonly fold: Fold | undefined;
}

export interface List {
  readonly scroller: RefObject<HTMLDivElement | null>;
  readonly rows: Rows;
  readonly counts: Counts | undefined;
  readonly folds: Folds;
  readonly selection: Selection;
  /** The number of tasks, and the number of lines, which includes unfolded members. */
  readonly length: number;
  readonly lines: number;
  readonly visible: VirtualLines;
  /** The line that the keyboard is on. */
  readonly current: number | undefined;
  /** After Back, the scroll position at which the same task is at the top again. */
  readonly returnTop: number | undefined;
  lineAt(line: number): Line;
  showNewest(): void;
}

/** The state of the task list. It holds still while the user scrolls, selects or uses the keys. */
export function useList(filter: Filter): List {
  const query = queryOf(filter);
  const scroller = useRef<HTMLDivElement>(null);
  const [current, setCurrent] = useState<number>();
  const selection = useSelection(query);
  // The range decides what loads, and that decides the range, so it uses the previous layout.
  const [layout, setLayout] = useState<{ lines: number; folds: readonly Fold[] }>({
    lines: 0,
    folds: [],
  });
  const visible = useVirtualLines(scroller, layout.lines);
  const range = {
    from: placeOf(visible.from, layout.folds).position,
    to: placeOf(visible.to, layout.folds).position,
  };
  const isHeld = visible.isScrolled || !selection.isEmpty || current !== undefined;
  const rows = useRows(filter, range, isHeld);
  const counts = useCounts(filter, rows.before);
  const folds = useFolds(rows.data, isHeld);
  const length = rows.data ? lengthOf(rows.data, counts ? counts.matching - counts.newer : 0) : 0;
  const lines = Math.min(
    linesMax(),
    folds.list.reduce((sum, { size }) => sum + size, length),
  );
  useLayoutEffect(
    () => setLayout({ lines, folds: folds.list }),
    [lines, JSON.stringify(folds.list)],
  );
  useStillRows(scroller, folds.list);
  const returnTop = useReturnTop(scroller, filter, rows.data, folds.list);

  function lineAt(line: number): Line {
    const { position, fold, member = 0 } = placeOf(line, folds.list);
    const task = fold
      ? folds.membersOf(fold.id)?.[member]
      : rows.data?.rows[position - rows.data.start];
    return { task, fold };
  }
  function toTop(): void {
    scroller.current?.scrollTo(0, 0);
    setCurrent(undefined);
  }
  useLayoutEffect(toTop, [query, visit.value]);

  function showNewest(): void {
    toTop();
    rows.restart();
    if (selection.chosen === "all") selection.set([]);
  }

  const list = {
    scroller,
    rows,
    counts,
    folds,
    selection,
    length,
    lines,
    visible,
    current,
    returnTop,
    lineAt,
    showNewest,
  };
  useListKeys(list, setCurrent);
  return list;
}

function useListKeys(list: List, setCurrent: (line: number | undefined) => void): void {
  const { scroller, current, lines, visible, folds, selection, rows } = list;
  const focusLine = useLineFocus(scroller);
  const { task, fold } =
    current === undefined ? { task: undefined, fold: undefined } : list.lineAt(current);
  const own = fold || task?.isRemoved ? undefined : task;

  function move(by: number): void {
    const isInView = current !== undefined && current >= visible.from && current <= visible.to;
    const firstInView = Math.ceil((scroller.current?.scrollTop ?? 0) / linePx.value);
    const line = Math.max(0, Math.min(lines - 1, isInView ? current + by : firstInView));
    if (lines === 0) return;
    focusLine(line);
    setCurrent(line);
  }
  function setOpen(isOpen: boolean): void {
    if (own?.group && !own.private && folds.isOpen(own.id) !== isOpen) folds.toggle(own.id);
  }
  useKeys({
    j: () => move(1),
    k: () => move(-1),
    ArrowDown: () => move(1),
    ArrowUp: () => move(-1),
    ArrowRight: () => setOpen(true),
    ArrowLeft: () => setOpen(false),
    x: () => {
      if (own && canChange(own)) selection.toggle(own.id, rows.data?.rows ?? []);
    },
    Escape() {
      selection.set([]);
      setCurrent(undefined);
    },
  });
}
