// The results of a group's members as columns. @see docs/arrays.md#find-the-best-run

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
const ranks = { number: 0, text: 1, nan: 2, missing: 3 };

function sortKey(cell: string): { readonly rank: number; readonly value: number | string } {
  const text = cell.trim();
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
