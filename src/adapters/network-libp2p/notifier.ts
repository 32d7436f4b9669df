/** Wakes the one that waits. */
export interface Notifier {
  ring(): void;
  /** Resolves when the bell rings next. */
  heard(): Promise<void>;
}

export function createNotifier(): Notifier {
  let wake: (() => void) | undefined;
  return {
    ring: () => wake?.(),
    heard: () => new Promise((resolve) => (wake = resolve)),
  };
}
