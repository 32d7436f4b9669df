import type { PoolView } from "../core/pool/view.ts";

/** Such a pool remains after a reset, for the tasks that are still in it. */
export function grantsNothing({ limit, rate }: PoolView): boolean {
  return limit === null && rate === null;
}

/** Whether the pool would have a limit or a rate without the limit that was set. */
export function isDefinedByType({ declaredLimit, rate }: PoolView): boolean {
  return declaredLimit !== null || rate !== null;
}

/** The tasks that wait for a permit, and those that will once their type is resumed. */
export function allWaiting({ waiting, pausedTypes = [] }: PoolView): number {
  return pausedTypes.reduce((sum, paused) => sum + paused.waiting, waiting);
}
