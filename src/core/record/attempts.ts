import { limits } from "../limits.ts";

/** Keyed by attempt number. */
type ByAttempt<T> = Readonly<Record<number, T>>;

/**
 * Keeps only the newest attempts, because a record with a thousand would not fit in a frame. The
 * result does not depend on arrival order. Returns the same object if nothing is dropped.
 */
export function newestAttempts<T>(facts: ByAttempt<T>): ByAttempt<T> {
  const entries = Object.entries(facts);
  if (entries.length <= limits.attemptsKeptMax) return facts;
  return Object.fromEntries(entries.slice(-limits.attemptsKeptMax));
}

/** The oldest attempt that is still kept. Earlier ones are unknown, even if they did start. */
export function firstKnownAttempt(facts: ByAttempt<unknown>): number {
  return Number(Object.keys(facts).at(-limits.attemptsKeptMax) ?? 1);
}
