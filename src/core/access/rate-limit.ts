/** A fixed-window rate limiter with one counter per key. The caller supplies the time. */
export interface RateLimit {
  /** Milliseconds until the key is allowed again; 0 if it is within its limit. */
  waitMs(key: string, now: number): number;
  count(key: string, now: number): void;
}

/** The limit for one key. */
export interface Rate {
  readonly countMax: number;
  readonly windowMs: number;
}

interface Window {
  readonly startedAt: number;
  count: number;
}

/** Tracks at most `keysMax` keys. A new key then evicts the one with the oldest window. */
export function createRateLimit({ countMax, windowMs }: Rate, keysMax: number): RateLimit {
  const windows = new Map<string, Window>();

  function current(key: string, now: number): Window | undefined {
    const window = windows.get(key);
    return window === undefined || now >= window.startedAt + windowMs ? undefined : window;
  }

  return {
    waitMs(key, now) {
      const window = current(key, now);
      if (window === undefined || window.count < countMax) return 0;
      return window.startedAt + windowMs - now;
    },
    count(key, now) {
      const window = current(key, now);
      if (window !== undefined) return void (window.count += 1);
      // Reinsert at the end of the map, so that the first entry is always the oldest.
      windows.delete(key);
      const [oldest] = windows.size < keysMax ? [] : windows.keys();
      if (oldest !== undefined) windows.delete(oldest);
      windows.set(key, { startedAt: now, count: 1 });
    },
  };
}
