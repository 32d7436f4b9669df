import type { Clock } from "../../ports/clock.ts";

/** One call that is due some time; setting it again replaces what was set before. */
export interface Alarm {
  set(delayMs: number, act: () => void): void;
  clear(): void;
}

export function createAlarm(clock: Clock): Alarm {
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
