/**
 * A deterministic shuffle: the same seed gives the same order.
 * @see Durstenfeld, "Algorithm 235: Random permutation", 1964
 */
export function shuffled<T>(list: readonly T[], seed: number): readonly T[] {
  return sampleOf(list, list.length, seed);
}

/** The first `count` items of `shuffled`. */
export function sampleOf<T>(list: readonly T[], count: number, seed: number): readonly T[] {
  const left = [...list];
  const order: T[] = [];
  for (let draw = 0; draw < count && left.length > 0; draw += 1) {
    order.push(...left.splice(scattered(seed + draw * 0x9e37_79b9) % left.length, 1));
  }
  return order;
}

/** Like `scattered`, for a string. */
export function scatteredText(text: string, seed: number): number {
  let bits = seed;
  for (let index = 0; index < text.length; index += 1)
    bits = scattered(bits + text.charCodeAt(index));
  return bits;
}

/** Hashes `seed` to an unsigned 32-bit integer. Adjacent seeds give unrelated results. */
export function scattered(seed: number): number {
  // The finalizer of MurmurHash3 (Appleby, 2011).
  let bits = seed | 0;
  bits = Math.imul(bits ^ (bits >>> 16), 0x85eb_ca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
