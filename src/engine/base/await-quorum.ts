import type { Clock } from "../../ports/clock.ts";
import { createHedge } from "./hedge.ts";

/**
 * Sends `request` to the targets and resolves with those that returned true, as soon as `needed` of
 * them have or all have responded. A failed request counts as false.
 *
 * With a `clock` the requests are hedged: only the first `needed` targets are contacted, and the
 * rest follow if one of those refuses or is slow.
 */
export function awaitQuorum<T>(
  targets: readonly T[],
  needed: number,
  request: (target: T) => Promise<boolean>,
  clock?: Clock,
): Promise<readonly T[]> {
  return new Promise((resolve) => {
    const accepted: T[] = [];
    let outstanding = targets.length;
    const initialCount = clock === undefined ? outstanding : needed;
    const hedge = clock && createHedge(clock, () => targets.slice(initialCount).forEach(send));

    function resolveIfDone(): void {
      if (accepted.length < needed && outstanding > 0) return;
      hedge?.cancel();
      resolve([...accepted]);
    }

    function send(target: T): void {
      const onResponse = (isAccepted: boolean): void => {
        outstanding -= 1;
        if (isAccepted) accepted.push(target);
        else hedge?.fire();
        resolveIfDone();
      };
      request(target).then(onResponse, () => onResponse(false));
    }

    targets.slice(0, initialCount).forEach(send);
    resolveIfDone();
  });
}
