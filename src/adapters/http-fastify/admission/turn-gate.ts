import type { Clock } from "../../../ports/clock.ts";

/** Returns undefined if the caller may go on at once, and otherwise a promise to wait for. */
export type TurnGate = () => Promise<void> | undefined;

/** A read waits for up to three turns: for its own, for the store, and for a slow one before. */
const turnMsMax = 20;

/**
 * Lets a limited number of callers pass in each turn of the event loop, in the order of their
 * calls. That bounds how long their work delays all other requests. The number falls towards `min`
 * while turns are long.
 */
export function createTurnGate(
  clock: Pick<Clock, "monotonic">,
  { min, max }: { readonly min: number; readonly max: number },
): TurnGate {
  const waiting: (() => void)[] = [];
  let [perTurn, passed, turnStartedAt] = [max, 0, 0];

  function beginTurn(): void {
    turnStartedAt = clock.monotonic();
    setImmediate(endTurn);
  }

  function endTurn(): void {
    const factor = Math.min(1.25, turnMsMax / Math.max(1, clock.monotonic() - turnStartedAt));
    perTurn = Math.min(max, Math.max(min, Math.ceil(perTurn * factor)));
    const due = waiting.splice(0, perTurn);
    passed = due.length;
    if (passed > 0) beginTurn();
    for (const resume of due) resume();
  }

  return () => {
    if (passed >= perTurn || waiting.length > 0) {
      return new Promise((resolve) => waiting.push(resolve));
    }
    if (passed === 0) beginTurn();
    passed += 1;
    return undefined;
  };
}
