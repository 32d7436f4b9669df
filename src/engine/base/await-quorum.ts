import type { Clock } from "../../ports/clock.ts";
import { createHedge } from "./hedge.ts";

export interface Hedging<T> {
  readonly clock: Clock;
  roundTripMs(targets: readonly T[]): number;
}

/**
 * Sends `request` to the targets and resolves with those that returned true, as soon as `needed` of
 * them have or all have responded. A failed request counts as false.
 *
 * With `hedging` the requests are hedged: only the first `needed` targets are contacted, and the
 * rest follow if one of those refuses or is slow.
 */
export function awaitQuorum<T>(
  targets: readonly T[],
  needed: number,
  request: (target: T) => Promise<boolean>,
  hedging?: Hedging<T>,
): Promise<readonly T[]> {
  return new Promise((resolve) => {
    const accepted: T[] = [];
    let outstanding = targets.length;
    const initialCount = hedging === undefined ? outstanding : needed;
    const initial = targets.slice(0, initialCount);
    const hedge =
      hedging &&
      createHedge(hedging.clock, hedging.roundTripMs(initial), () =>
        targets.slice(initialCount).forEach(send),
      );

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

    initial.forEach(send);
    resolveIfDone();
  });
}
