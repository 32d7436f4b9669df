import { createSortedList } from "../sorted-list.ts";

/**
 * A sorted list in two arrays. Removing the first entry of a large array moves all the others, so
 * the first entries have a short array of their own.
 */
export interface SplitList<T> {
  /** At least the first `depth` entries, or all of them. */
  readonly front: readonly T[];
  readonly rest: readonly T[];
  size(): number;
  insert(item: T): void;
  remove(item: T): boolean;
}

export function createSplitList<T>(compare: (a: T, b: T) => number, depth: number): SplitList<T> {
  const [front, rest]: [T[], T[]] = [[], []];
  const [near, far] = [createSortedList(compare, front), createSortedList(compare, rest)];
  const partOf = (item: T) => (rest[0] === undefined || compare(item, rest[0]) < 0 ? near : far);
  return {
    front,
    rest,
    size: () => front.length + rest.length,
    insert(item) {
      partOf(item).insert(item);
      if (front.length > 3 * depth) rest.unshift(...front.splice(2 * depth));
    },
    remove(item) {
      const wasPresent = partOf(item).remove(item);
      if (front.length < depth && rest.length > 0) front.push(...rest.splice(0, depth));
      return wasPresent;
    },
  };
}
