import type { Clock } from "../../ports/clock.ts";

/** A service that works in the background between `start` and `stop`. */
export interface Loop {
  start(): void;
  /** Cancels its timers at once. The promise, if any, resolves when its last work is done. */
  stop(): void | Promise<void>;
}

/** A service whose memory mirrors the store, and is dropped before the store is read again. */
export interface Resettable {
  reset(): void;
}

/** Starts, stops and resets a group of services in the order in which they were added. */
export interface Lifecycle extends Resettable {
  add<T extends Loop | Resettable>(service: T): T;
  start(): void;
  stop(): Promise<void>;
}

export function createLifecycle(): Lifecycle {
  const services: Partial<Loop & Resettable>[] = [];
  return {
    add(service) {
      services.push(service);
      return service;
    },
    start() {
      for (const service of services) service.start?.();
    },
    async stop() {
      await Promise.all(services.map(async (service) => service.stop?.()));
    },
    reset() {
      for (const service of services) service.reset?.();
    },
  };
}

/**
 * Calls `tick` every `intervalMs`. The interval counts from the end of an asynchronous tick, so
 * ticks never overlap. `tick` must handle its own errors.
 */
export function createPeriodic(
  clock: Clock,
  intervalMs: number,
  tick: () => void | Promise<void>,
): Loop {
  let cancel: (() => void) | undefined;

  function schedule(): void {
    cancel = clock.after(intervalMs, () => {
      const ticking = tick();
      if (ticking === undefined) scheduleUnlessStopped();
      else void ticking.then(scheduleUnlessStopped);
    });
  }

  function scheduleUnlessStopped(): void {
    if (cancel !== undefined) schedule();
  }

  return {
    start: schedule,
    stop() {
      cancel?.();
      cancel = undefined;
    },
  };
}
