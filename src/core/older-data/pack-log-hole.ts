// Release 0.3.0 applied the size limit to the log of a whole pack, so the hole in that log can
// reach into any item. Later releases cut the output of each item.

interface Hole {
  readonly from: number;
  readonly to: number;
}

/**
 * The bytes that are missing from an item's log: its own cut, and its part of the pack's hole.
 * `inItem` converts an offset in the pack's log to the nearest one in the item's.
 */
export function itemHole(
  own: Hole | undefined,
  ofPack: Hole | undefined,
  inItem: (offset: number) => number,
): Hole | undefined {
  const from = inItem(ofPack?.from ?? 0);
  const to = inItem(ofPack?.to ?? 0);
  if (from === to) return own;
  return { ...ofPack, from: Math.min(from, own?.from ?? from), to: Math.max(to, own?.to ?? to) };
}
