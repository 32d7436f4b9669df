/** Every update copies the top layer, and merging it copies the whole map. */
const topEntriesMax = 32;

/**
 * An immutable map that shares most entries with the map that it was made from. `top` overrides
 * `base`. Iteration is in insertion order, as in a `Map`.
 */
class LayeredMap<K, V extends object> implements ReadonlyMap<K, V> {
  readonly base: ReadonlyMap<K, V>;
  readonly top: ReadonlyMap<K, V>;
  readonly size: number;

  constructor(base: ReadonlyMap<K, V>, top: ReadonlyMap<K, V>, size: number) {
    this.base = base;
    this.top = top;
    this.size = size;
  }

  get(key: K): V | undefined {
    return this.top.get(key) ?? this.base.get(key);
  }

  has(key: K): boolean {
    return this.top.has(key) || this.base.has(key);
  }

  keys(): MapIterator<K> {
    if (this.size === this.base.size) return this.base.keys();
    const added = [...this.top.keys()].filter((key) => !this.base.has(key));
    return [...this.base.keys(), ...added].values();
  }

  values(): MapIterator<V> {
    return this.project((_key, value) => value).values();
  }

  entries(): MapIterator<[K, V]> {
    return this.project((key, value): [K, V] => [key, value]).values();
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    this.project((key, value) => visit(value, key, this));
  }

  private project<T>(of: (key: K, value: V) => T): T[] {
    const { base, top } = this;
    const list: T[] = [];
    base.forEach((value, key) => list.push(of(key, top.get(key) ?? value)));
    for (const [key, value] of top) if (!base.has(key)) list.push(of(key, value));
    return list;
  }
}

/** A copy of `map` with one entry set. Its cost barely depends on the size of the map. */
export function withEntry<K, V extends object>(
  map: ReadonlyMap<K, V>,
  key: K,
  value: V,
): ReadonlyMap<K, V> {
  if (map.size < topEntriesMax) return new Map(map).set(key, value);
  const { base, top } = layersOf(map);
  const next = new Map(top).set(key, value);
  if (next.size <= topEntriesMax) {
    return new LayeredMap(base, next, map.size + Number(!map.has(key)));
  }
  const merged = new Map(base);
  for (const entry of next) merged.set(...entry);
  return merged;
}

/** The keys whose values differ, if `after` was made from `before` by setting entries. */
export function changedKeys<K, V extends object>(
  before: ReadonlyMap<K, V>,
  after: ReadonlyMap<K, V>,
): readonly K[] {
  if (before === after) return [];
  const { base, top } = layersOf(after);
  const candidates = base === layersOf(before).base ? top : after;
  return [...candidates.keys()].filter((key) => before.get(key) !== after.get(key));
}

function layersOf<K, V extends object>(
  map: ReadonlyMap<K, V>,
): Pick<LayeredMap<K, V>, "base" | "top"> {
  return map instanceof LayeredMap ? map : { base: map, top: new Map() };
}
