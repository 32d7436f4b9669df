import type { ClusterEvent } from "./event.ts";

/** An event and the time at which this node learned of it, in unix milliseconds. */
export interface KeptEvent {
  readonly at: number;
  readonly event: ClusterEvent;
}

/** A ring buffer of a node's newest events, numbered from 1. */
export interface EventRing {
  add(kept: KeptEvent): void;
  get(number: number): KeptEvent | undefined;
  /** The number of the oldest buffered event; `next()` if the ring is empty. */
  first(): number;
  /** The number that the next event will get. */
  next(): number;
  /**
   * Empties the ring and skips one number, so that readers resuming from earlier see a gap. Use it
   * when events may have been missed.
   */
  clear(): void;
}

export function createEventRing(eventsMax: number): EventRing {
  const events: KeptEvent[] = [];
  let first = 1;
  let next = 1;
  return {
    add(kept) {
      events[next % eventsMax] = kept;
      next += 1;
      first = Math.max(first, next - eventsMax);
    },
    get: (number) => (number >= first && number < next ? events[number % eventsMax] : undefined),
    first: () => first,
    next: () => next,
    clear() {
      events.length = 0;
      next += 1;
      first = next;
    },
  };
}
