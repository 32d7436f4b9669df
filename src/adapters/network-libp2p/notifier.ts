/** Wakes the one that waits. */
export interface Bell {
  ring(): void;
  /** Resolves when the bell rings next. */
  heard(): Promise<void>;
}

export function createBell(): Bell {
  let wake: (() => void) | undefined;
  return {
    ring: () => wake?.(),
    heard: () => new Promise((resolve) => (wake = resolve)),
  };
}
