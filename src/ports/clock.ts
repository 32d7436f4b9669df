/** The only source of time in the product. The simulator substitutes a virtual clock. */
export interface Clock {
  /** Wall-clock time in unix milliseconds. Used for display and deadlines, never for ordering. */
  now(): number;
  /** Monotonic milliseconds, including time spent suspended. Used for durations. */
  monotonic(): number;
  /** Calls `act` once after `delayMs`. The returned function cancels the timer. */
  after(delayMs: number, act: () => void): () => void;
  /** How late timers have lately been (`core/peer/lag.ts`). Absent if they are never late. */
  lagMs?(): number;
}
