// Follows the items of an array from one round to the next. @see docs/protocol.md#groups

import { canonicalText } from "../canonical.ts";
import { sameData } from "../compare.ts";
import type { Item, Items } from "./items.ts";

export type IndexRange = readonly [first: number, last: number];

/** The items from `first` to `last` now have an index that is larger by `offset`. */
export type Move = readonly [first: number, last: number, offset: number];

/** For each batch, the positions of its items. */
export type Layout = readonly (readonly number[])[];

/** What became of an array's members. Both lists ascend, and have the indexes before the change. */
export interface ItemChange {
  /** These members no longer count. */
  readonly ranges: readonly IndexRange[];
  /** Absent if no item has moved. Otherwise, a member that it leaves out has no index any more. */
  readonly moves?: readonly Move[];
  /** The batches after the change, in an array that has its own `batch`. */
  readonly layout?: Layout;
}

/** A change that applies to the members of all rounds before `round`. */
export interface Renumbering extends ItemChange {
  readonly round: number;
}

/** Pairs equal items: those with the same index, and then the others by their order. */
export function matchItems(before: Items, after: Items): ItemChange {
  const targets = inPlace(before, after);
  matchMoved(before, after, targets);
  const taken = new Set(targets);
  const ranges: IndexRange[] = [];
  const moves: Move[] = [];
  for (const [position, target] of targets.entries()) {
    const index = before.indexAt(position);
    if (target === undefined) {
      const isRun = position > 0 && targets[position - 1] === undefined;
      ranges.push([(isRun ? ranges.pop()?.[0] : undefined) ?? index, index]);
    }
    // An item that was edited keeps its index, so that its new member replaces the old one.
    if (target !== undefined || !taken.has(index)) addMove(moves, index, (target ?? index) - index);
  }
  return { ranges, ...(moves.some(([, , offset]) => offset !== 0) && { moves }) };
}

/** By old position: the index of the item, if it has not changed. */
function inPlace(before: Items, after: Items): (number | undefined)[] {
  let other = 0;
  return Array.from({ length: before.count }, (_, position) => {
    const index = before.indexAt(position);
    while (other < after.count && after.indexAt(other) < index) other += 1;
    const isThere = other < after.count && after.indexAt(other) === index;
    return isThere && sameData(before.at(position), after.at(other)) ? index : undefined;
  });
}

function matchMoved(before: Items, after: Items, targets: (number | undefined)[]): void {
  const taken = new Set(targets);
  // The indexes of equal items descend, so that `pop` takes the first.
  const free = new Map<string, number[]>();
  for (let position = after.count - 1; position >= 0; position -= 1) {
    if (taken.has(after.indexAt(position))) continue;
    const key = itemKey(after.at(position));
    const indexes = free.get(key) ?? [];
    indexes.push(after.indexAt(position));
    free.set(key, indexes);
  }
  for (const position of targets.keys())
    targets[position] ??= free.get(itemKey(before.at(position)))?.pop();
}

/** Equal for the items that a retry takes for the same. */
export function itemKey({ batch, ...item }: Item): string {
  return canonicalText({ ...item, batch: batch?.map(itemKey) });
}

function addMove(moves: Move[], index: number, offset: number): void {
  const last = moves.at(-1);
  if (last?.[1] === index - 1 && last[2] === offset) moves.splice(-1, 1, [last[0], index, offset]);
  else moves.push([index, index, offset]);
}

/** Sorts the ranges, and joins those that touch. */
export function mergedRanges(ranges: readonly IndexRange[]): readonly IndexRange[] {
  const merged: IndexRange[] = [];
  for (const range of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = merged.at(-1);
    if (last === undefined || range[0] > last[1] + 1) merged.push(range);
    else merged.splice(-1, 1, [last[0], Math.max(last[1], range[1])]);
  }
  return merged;
}

/** The index of a member after the change, if it still has one. */
export function movedIndex({ moves }: Pick<ItemChange, "moves">, index: number) {
  if (moves === undefined) return index;
  const move = covering(moves, index);
  return move && index + move[2];
}

/** The index of a member after the change, if it still counts. */
export function keptIndex(change: ItemChange, index: number): number | undefined {
  return covering(change.ranges, index) ? undefined : movedIndex(change, index);
}

/** Takes a member's own index through each change since its round, with one of those two. */
export function renumbered(
  history: readonly Renumbering[] | undefined,
  member: { readonly round?: number; readonly index?: number },
  through: typeof keptIndex,
): number | undefined {
  let index: number | undefined = member.index ?? 0;
  if (history === undefined) return index;
  for (const change of history) {
    if (index !== undefined && change.round > (member.round ?? 0)) index = through(change, index);
  }
  return index;
}

/** A binary search, because a sheet that was sorted has a move for each row. */
function covering<T extends IndexRange | Move>(runs: readonly T[], index: number): T | undefined {
  let low = 0;
  let high = runs.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((runs[middle]?.[1] ?? index) < index) low = middle + 1;
    else high = middle;
  }
  const run = runs[low];
  return run !== undefined && run[0] <= index ? run : undefined;
}
