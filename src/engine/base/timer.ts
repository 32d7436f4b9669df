import type { Clock } from "../../ports/clock.ts";

/** One call that is due some time; setting it again replaces what was set before. */
export interface Timer {
  set(delayMs: number, act: () => void): void;
  clear(): void;
}

export function createTimer(clock: Clock): Timer {
  let cancel: (() => void) | undefined;
  return {
    set(delayMs, act) {
      cancel?.();
      cancel = clock.after(delayMs, act);
    },
    clear() {
      cancel?.();
      cancel = undefined;
    },
  };
}
