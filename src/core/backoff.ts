/** An exponential backoff. `first` and `max` are in milliseconds. */
export interface Backoff {
  readonly first: number;
  readonly max: number;
  /** The default is 2. */
  readonly growth?: number;
}

/** The next delay, without jitter. `waits` counts the delays before it, so it starts at 0. */
export function backoffMs({ first, max, growth = 2 }: Backoff, waits: number): number {
  return Math.min(first * growth ** waits, max);
}
