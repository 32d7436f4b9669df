// Which items each member of a batched array gets. @see docs/protocol.md#batches

import { maskDerived } from "../../task-type/mask.ts";
import { numbered } from "../inline-items.ts";
import type { Item, Items } from "../items.ts";
import { itemKey, type Layout } from "../moves.ts";

/** Without a `layout`, each batch has the next `size` items. */
export function batched(singles: Items, size: number, layout?: Layout): Items {
  return numbered(layout?.length ?? batchCount(singles.count, size), (position) => {
    const positions = layout?.[position] ?? consecutive(position, size, singles.count);
    const batch = positions.map((each) => singles.at(each));
    return { text: shownText(batch[0]), variables: {}, batch };
  });
}

/** A batch has no columns of its own, so a view could not tell that its item is a secret one. */
function shownText(item: Item | undefined): string {
  const variables = { ...item?.variables, BLANKET_ITEM: item?.text ?? "" };
  return maskDerived(variables, false).variables["BLANKET_ITEM"] ?? "";
}

/** The layout of an array that no retry has changed. */
export function firstLayout(count: number, size: number): Layout {
  return Array.from({ length: batchCount(count, size) }, (_, at) => consecutive(at, size, count));
}

export function batchCount(items: number, size = 1): number {
  return Math.ceil(items / size);
}

function consecutive(position: number, size: number, count: number): readonly number[] {
  const first = position * size;
  return Array.from({ length: Math.min(size, count - first) }, (_, offset) => first + offset);
}

/** The items that one member gets. */
export function itemsOfMember(item: Item): readonly Item[] {
  return item.batch ?? [item];
}

/** The names of the variables that each item has, whether or not it is in a batch. */
export function columnsOf(items: Items): readonly string[] {
  const [first] = items.count === 0 ? [] : itemsOfMember(items.at(0));
  return Object.keys(first?.variables ?? {});
}

interface Rebatching {
  /** The batches of the last round. */
  readonly before: Items;
  /** The indexes of those that stay together, unless one of their items has changed or is gone. */
  readonly kept: ReadonlySet<number>;
  readonly singles: Items;
  readonly size: number;
}

/**
 * Keeps the batches that can stay, wherever their items now stand, and cuts the other items into
 * new ones. A batch keeps its index, unless the array has become shorter than that.
 */
export function rebatched({ before, kept, singles, size }: Rebatching): Layout {
  const free = Map.groupBy(
    // They descend, so that `pop` takes the first of equal items.
    Array.from({ length: singles.count }, (_, turn) => singles.count - 1 - turn),
    (position) => itemKey(singles.at(position)),
  );
  const staying = new Map<number, readonly number[]>();
  for (let position = 0; position < before.count; position += 1) {
    if (!kept.has(before.indexAt(position))) continue;
    const positions = takeAll(free, itemsOfMember(before.at(position)).map(itemKey));
    if (positions !== undefined) staying.set(position, positions);
  }
  const others = [...free.values()].flat().toSorted((a, b) => a - b);
  const fresh = firstLayout(others.length, size).map((places) =>
    places.map((at) => others[at] ?? 0),
  );
  const length = staying.size + fresh.length;
  const displaced = [...staying].filter(([position]) => position >= length);
  const unplaced = [...fresh, ...displaced.map(([, positions]) => positions)].values();
  return Array.from({ length }, (_, at) => staying.get(at) ?? unplaced.next().value ?? []);
}

/** Takes a position for each key, or none if one is missing. */
function takeAll(
  free: ReadonlyMap<string, number[]>,
  keys: readonly string[],
): readonly number[] | undefined {
  const wanted = Map.groupBy(keys, (key) => key);
  for (const [key, { length }] of wanted) {
    if ((free.get(key)?.length ?? 0) < length) return undefined;
  }
  return keys.flatMap((key) => free.get(key)?.pop() ?? []);
}
