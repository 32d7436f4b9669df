import type { Clock } from "../../ports/clock.ts";
import { createHedge } from "./hedge.ts";

/**
 * Asks all at once and resolves with those that said yes, as soon as `needed` of them did, or when
 * nobody is left to answer. A question that fails counts as no. With a clock only the first ones
 * are asked, and the others where one of them says no or takes long.
 */
export function awaitQuorum<T>(
  all: readonly T[],
  needed: number,
  ask: (one: T) => Promise<boolean>,
  clock?: Clock,
): Promise<readonly T[]> {
  return new Promise((resolve) => {
    const yes: T[] = [];
    let open = all.length;
    const first = clock === undefined ? open : needed;
    const others = clock && createHedge(clock, () => all.slice(first).forEach(put));

    function look(): void {
      if (yes.length < needed && open > 0) return;
      others?.cancel();
      resolve([...yes]);
    }

    function put(one: T): void {
      const answered = (isYes: boolean): void => {
        open -= 1;
        if (isYes) yes.push(one);
        else others?.fire();
        look();
      };
      ask(one).then(answered, () => answered(false));
    }

    all.slice(0, first).forEach(put);
    look();
  });
}
