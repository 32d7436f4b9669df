import type { RowList } from "../replica/rows/row-list.ts";
import type { Row } from "../replica/rows/row.ts";

/** Several lists of rows, each sorted oldest first, merged by creation time. */
export interface MergedRows extends Iterable<Row> {
  /** Skips `count` rows without visiting each one. Use it only if no row will be filtered out. */
  skip(count: number): void;
}

/** A cursor into one list. */
interface Head {
  readonly rows: RowList;
  readonly step: 1 | -1;
  readonly end: number;
  next: number;
}

/** Merges each list's rows from index `from` (inclusive) to `to` (exclusive). */
export function mergeRows(
  lists: readonly { readonly rows: RowList; readonly from: number; readonly to: number }[],
  newestFirst: boolean,
): MergedRows {
  const heads = lists
    .filter(({ from, to }) => from < to)
    .map(({ rows, from, to }): Head =>
      newestFirst
        ? { rows, step: -1, end: from - 1, next: to - 1 }
        : { rows, step: 1, end: to, next: from },
    );
  return {
    skip: (count) => skip(heads, count, newestFirst),
    *[Symbol.iterator]() {
      for (
        let head = firstHead(heads, 1, newestFirst);
        head;
        head = firstHead(heads, 1, newestFirst)
      ) {
        const row = head.rows.at(head.next);
        head.next += head.step;
        if (row !== undefined) yield row;
      }
    },
  };
}

/**
 * To skip n rows across h lists, look n/h rows ahead in each list. The list whose row comes first
 * can advance past it, because fewer than n rows in all lists precede that row. The number of steps
 * is logarithmic in n.
 */
function skip(heads: readonly Head[], count: number, newestFirst: boolean): void {
  let left = count;
  while (left > 0) {
    const active = heads.filter((head) => head.next !== head.end);
    if (active.length === 0) return;
    const stride = Math.max(1, Math.floor(left / active.length));
    const head = firstHead(active, stride, newestFirst);
    if (head === undefined) return;
    const moved = Math.min(stride, remaining(head));
    head.next += head.step * moved;
    left -= moved;
  }
}

/** Compares each list's row `stride` ahead (or its last row), and returns the earliest list. */
function firstHead(heads: readonly Head[], stride: number, newestFirst: boolean): Head | undefined {
  if (heads.length === 1) return heads.find((head) => head.next !== head.end);
  let best: Head | undefined;
  let bestRow: Row | undefined;
  for (const head of heads) {
    if (head.next === head.end) continue;
    const row = head.rows.at(head.next + head.step * (Math.min(stride, remaining(head)) - 1));
    if (row === undefined) continue;
    if (bestRow !== undefined && !isBefore(row, bestRow, newestFirst)) continue;
    best = head;
    bestRow = row;
  }
  return best;
}

function remaining({ next, end, step }: Head): number {
  return (end - next) * step;
}

function isBefore(a: Row, b: Row, newestFirst: boolean): boolean {
  const isOlder = a.createdAt === b.createdAt ? a.id < b.id : a.createdAt < b.createdAt;
  return isOlder !== newestFirst;
}
