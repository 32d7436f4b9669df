/** Tells one listener that something has happened, however often it has. */
export interface Notifier {
  ring(): void;
  /** Whether it has rung since it was asked last. */
  hasRung(): boolean;
  /** Resolves at the next ring, or at once where one was not asked about yet. */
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
