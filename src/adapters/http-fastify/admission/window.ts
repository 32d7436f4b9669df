import { limits } from "../../../core/limits.ts";

/** How many tasks to create at once. Times are monotonic milliseconds. */
export interface Window {
  size(now: number): number;
  onCreated(startedAt: number, now: number): void;
}

/** Well below `createMsMax`, after which a create gives up on its voters. */
const queueingMsMax = 200;
/** After this long without a call, earlier measurements no longer apply. */
const idleMs = 3_000;

/**
 * Grows while creates are about as quick as the quickest one, and shrinks while they are slower. A
 * long link or a slow disk delays all of them alike, so only queueing shrinks it.
 */
export function createWindow(): Window {
  let size: number = limits.creatingMin;
  let quickestMs = Infinity;
  let usedAt = -Infinity;
  return {
    size(now) {
      if (now - usedAt > idleMs) [size, quickestMs] = [limits.creatingMin, Infinity];
      usedAt = now;
      return size;
    },
    onCreated(startedAt, now) {
      quickestMs = Math.min(quickestMs, now - startedAt);
      const step = now - startedAt > quickestMs + queueingMsMax ? -1 : 1;
      size = Math.min(Math.max(size + step, limits.creatingMin), limits.creatingMax);
    },
  };
}
