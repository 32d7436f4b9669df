/** Work that must be done one after the other for each key, and side by side for different ones. */
export interface KeyedQueue<K> {
  /** Begins at once where nothing is under way for the key, else when all before it has ended. */
  run<T>(key: K, work: () => Promise<T>): Promise<T>;
  /** Work that concerns all of these keys: it begins once nothing before it is left for any. */
  runAll<T>(keys: readonly K[], work: () => Promise<T>): Promise<T>;
  isBusy(key: K): boolean;
  /** What is under way goes on, and nothing waits for it any more. */
  clear(): void;
}

export function createKeyedQueue<K>(): KeyedQueue<K> {
  const last = new Map<K, Promise<unknown>>();

  function enter<T>(keys: readonly K[], result: Promise<T>): Promise<T> {
    for (const key of keys) last.set(key, result);
    const leave = (): void => {
      for (const key of keys) if (last.get(key) === result) last.delete(key);
    };
    result.then(leave, leave);
    return result;
  }

  return {
    isBusy: (key) => last.has(key),
    clear: () => last.clear(),
    run(key, work) {
      const before = last.get(key);
      return enter([key], before === undefined ? work() : before.then(work, work));
    },
    runAll(keys, work) {
      const before = keys.map(async (key) => last.get(key));
      return enter(keys, Promise.allSettled(before).then(work));
    },
  };
}
