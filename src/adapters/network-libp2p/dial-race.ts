import { sleep } from "../../core/sleep.ts";
import type { Clock } from "../../ports/clock.ts";

/** RFC 8305, section 5: long enough for a machine that is there, and short for who waits. */
export const staggerMs = 250;

/** The reason with which the remaining dials are aborted when one has succeeded. */
export const raceOver = new Error("another address has answered");

/**
 * The first that `dial` gives for any of the addresses, or undefined. They are tried in turn, but
 * without waiting for those that are silent: a node has addresses that not everybody can reach.
 */
export async function raceDials<T>(
  clock: Clock,
  addresses: readonly string[],
  dial: (address: string, signal: AbortSignal) => Promise<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  const done = new AbortController();
  const over = AbortSignal.any([signal, done.signal]);
  const attempts = addresses.map(async (address, index) => {
    if (index > 0) await sleep(clock, index * staggerMs);
    over.throwIfAborted();
    return dial(address, over);
  });
  try {
    return await Promise.any(attempts);
  } catch {
    return undefined;
  } finally {
    done.abort(raceOver);
  }
}
