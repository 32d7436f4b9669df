/** Runs work sequentially for each key, and concurrently for different keys. */
export interface KeyedQueue<K> {
  /** Starts synchronously if the key is idle, and otherwise after its earlier work has settled. */
  run<T>(key: K, work: () => Promise<T>): Promise<T>;
  /** Holds all of these keys, and starts after the earlier work of each has settled. */
  runAll<T>(keys: readonly K[], work: () => Promise<T>): Promise<T>;
  isBusy(key: K): boolean;
  /** Work that is already queued continues, but new work no longer waits for it. */
  clear(): void;
}

export function createKeyedQueue<K>(): KeyedQueue<K> {
  const last = new Map<K, Promise<unknown>>();

  function track<T>(keys: readonly K[], result: Promise<T>): Promise<T> {
    for (const key of keys) last.set(key, result);
    const untrack = (): void => {
      for (const key of keys) if (last.get(key) === result) last.delete(key);
    };
    result.then(untrack, untrack);
    return result;
  }

  return {
    isBusy: (key) => last.has(key),
    clear: () => last.clear(),
    run(key, work) {
      const before = last.get(key);
      return track([key], before === undefined ? work() : before.then(work, work));
    },
    runAll(keys, work) {
      const before = keys.map(async (key) => last.get(key));
      return track(keys, Promise.allSettled(before).then(work));
    },
  };
}
