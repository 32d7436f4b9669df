import type { Clock } from "../../ports/clock.ts";

/** A single pending callback. Setting it again replaces the previous one. */
export interface Timer {
  set(delayMs: number, callback: () => void): void;
  clear(): void;
}

export function createTimer(clock: Clock): Timer {
  let cancel: (() => void) | undefined;
  return {
    set(delayMs, callback) {
      cancel?.();
      cancel = clock.after(delayMs, callback);
    },
    clear() {
      cancel?.();
      cancel = undefined;
    },
  };
}
