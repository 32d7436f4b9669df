import type { Clock } from "../../../ports/clock.ts";

/** Memory that clients make the node hold, counted across all connections. */
export interface Budget {
  /** `evict` must free the memory. It is called at most once, and never after `release`. */
  open(evict: () => void): Share;
  /** While the budget is exceeded, evicts the longest-idle share, if it is idle for `idleMsMin`. */
  reclaim(idleMsMin: number): void;
  isExceeded(): boolean;
}

export interface Share {
  add(bytes: number): void;
  release(): void;
}

interface Holder {
  grewAt: number;
  readonly evict: () => void;
  bytes: number;
}

export function createBudget(clock: Clock, bytesMax: number): Budget {
  /** In the order in which they last grew. */
  const holders = new Set<Holder>();
  let total = 0;

  function release(holder: Holder): void {
    if (holders.delete(holder)) total -= holder.bytes;
  }

  return {
    isExceeded: () => total > bytesMax,
    open(evict) {
      const holder = { grewAt: clock.monotonic(), evict, bytes: 0 };
      holders.add(holder);
      return {
        add(bytes) {
          if (!holders.delete(holder)) return;
          holders.add(holder);
          holder.grewAt = clock.monotonic();
          holder.bytes += bytes;
          total += bytes;
        },
        release: () => release(holder),
      };
    },
    reclaim(idleMsMin) {
      for (const holder of holders) {
        if (total <= bytesMax || clock.monotonic() - holder.grewAt < idleMsMin) return;
        if (holder.bytes === 0) continue;
        release(holder);
        holder.evict();
      }
    },
  };
}
