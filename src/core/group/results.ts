// The results of a group's members as columns. @see docs/arrays.md#find-the-best-run

import type { TaskView } from "../task/task-view.ts";
import { cellsIn } from "./csv.ts";

type Values = Readonly<Record<string, string>>;

/** Sorted, so that the columns do not depend on which member ended first. */
export function resultNames(
  members: Iterable<{ readonly result?: Values | null }>,
): readonly string[] {
  const names = new Set<string>();
  for (const { result } of members) for (const name in result) names.add(name);
  return [...names].toSorted();
}

/** `Number` alone would also take a hash such as `0b11`. */
const decimal = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
/** As PyTorch, NumPy and JAX print one number: `tensor(0.25, device='cuda:0')`. */
const wrapped = /^[\w.]+\(([+-]?(?:nan|inf|[\d.][\d.e+-]*))(?:,.*)?\)$/;
const ranks = { number: 0, text: 1, nan: 2, missing: 3 };

function sortKey(cell: string): { readonly rank: number; readonly value: number | string } {
  const text = wrapped.exec(cell.trim())?.[1] ?? cell.trim();
  if (text === "") return { rank: ranks.missing, value: 0 };
  if (/^[+-]?nan$/i.test(text)) return { rank: ranks.nan, value: 0 };
  if (/^[+-]?inf(?:inity)?$/i.test(text))
    return { rank: ranks.number, value: text.startsWith("-") ? -Infinity : Infinity };
  if (decimal.test(text)) return { rank: ranks.number, value: Number(text) };
  return { rank: ranks.text, value: text };
}

/**
 * Numbers come first in both directions, so that a run that diverged is never the best. Then come
 * text, NaN and empty cells. Equal rows keep their order.
 */
export function sortedByCell<T>(
  rows: readonly T[],
  cellOf: (row: T) => string | undefined,
  isDescending: boolean,
): T[] {
  const direction = isDescending ? -1 : 1;
  return rows
    .map((row) => ({ row, key: sortKey(cellOf(row) ?? "") }))
    .toSorted(({ key: a }, { key: b }) => {
      if (a.rank !== b.rank) return a.rank - b.rank;
      if (a.value === b.value) return 0;
      return a.value < b.value ? -direction : direction;
    })
    .map(({ row }) => row);
}

export type SortKey = "index" | "state" | "item" | `result.${string}` | `variable.${string}`;

export const sortKeyPattern = String.raw`^(index|state|item|(result|variable)\..+)$`;

/** Asks for the first `limit` members. Without `sort`, they are in the order of steps and items. */
export interface Ranking {
  readonly sort?: SortKey | undefined;
  readonly descending?: boolean | undefined;
  readonly limit: number;
}

export interface RankingView {
  /** The number of selected members, of which `members` has the first. */
  readonly total: number;
  /** Those of all selected members. */
  readonly resultNames: readonly string[];
  readonly members: readonly TaskView[];
}

/** The first members. Equal ones are in the order of `steps`, and then of their indexes. */
export function rankedBy(
  members: readonly TaskView[],
  { sort, descending = false, limit }: Ranking,
  steps: readonly string[],
): readonly TaskView[] {
  const numbers = new Map(steps.map((name, number) => [name, number]));
  const numberOf = ({ step }: TaskView) => numbers.get(step ?? "") ?? 0;
  const placed = members.toSorted(
    (a, b) => numberOf(a) - numberOf(b) || (a.index ?? 0) - (b.index ?? 0),
  );
  if (sort === undefined) return (descending ? placed.toReversed() : placed).slice(0, limit);
  return sortedByCell(placed, (member) => cellAt(member, sort), descending).slice(0, limit);
}

function cellAt(member: TaskView, key: SortKey): string | undefined {
  if (key === "index" || key === "state" || key === "item") return member[key]?.toString();
  const values = key.startsWith("result.") ? (member.result ?? {}) : member.defaultEnv;
  return cellsIn(values, [key.slice(key.indexOf(".") + 1)])[0];
}
