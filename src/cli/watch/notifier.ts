/** Coalesces any number of notifications for one listener. */
export interface Notifier {
  ring(): void;
  /** Returns and clears the pending flag. */
  hasRung(): boolean;
  /** Resolves on the next notification, or immediately if one is pending. */
  rung(): Promise<void>;
}

export function createNotifier(): Notifier {
  let next = Promise.withResolvers<void>();
  let hasRung = false;
  return {
    ring() {
      hasRung = true;
      next.resolve();
    },
    hasRung() {
      const answer = hasRung;
      if (answer) next = Promise.withResolvers();
      hasRung = false;
      return answer;
    },
    rung: () => next.promise,
  };
}
