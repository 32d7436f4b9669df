/** Longest that a condition is waited for; a test that needs more says so. */
const deadlineMs = 20_000;

/** What takes long is asked for less often: asking takes time from what it waits for. */
const pauseMsMin = 20;
const pauseShare = 1 / 10;

export type NotYet = false | null | undefined;

export function isFound<T>(value: T | NotYet): value is T {
  return value !== false && value !== null && value !== undefined;
}

/**
 * Polls `condition` until it returns something other than false, null or undefined, and returns
 * that. Fails with `what` (and the last error thrown by the condition) when the time is over.
 */
export async function eventually<T>(
  what: string,
  condition: () => Promise<T | NotYet> | T | NotYet,
  withinMs: number = deadlineMs,
): Promise<T> {
  const since = performance.now();
  const elapsedMs = () => performance.now() - since;
  let cause: unknown;
  for (;;) {
    // The last look begins at the deadline, so that neither a pause nor a stall shortens the wait.
    const isLast = elapsedMs() >= withinMs;
    try {
      const found = await condition();
      if (isFound(found)) return found;
      cause = undefined;
    } catch (error) {
      cause = error;
    }
    if (isLast) throw new Error(`waited ${withinMs} ms in vain: ${what}`, { cause });
    const pauseMs = Math.max(pauseMsMin, elapsedMs() * pauseShare);
    const leftMs = Math.max(0, withinMs - elapsedMs());
    await new Promise((resolve) => setTimeout(resolve, Math.min(pauseMs, leftMs)));
  }
}
