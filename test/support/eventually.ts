/** Longest that a condition is waited for; a test that needs more says so. */
const deadlineMs = 20_000;

/** What takes long is asked for less often: asking takes time from what it waits for. */
const pauseMsMin = 20;
const pauseShare = 1 / 10;

/**
 * Asks again and again until `condition` gives something other than false or undefined, and gives
 * that. Fails with `what` (and the last error thrown by the condition) when the time is over.
 */
export async function eventually<T>(
  what: string,
  condition: () => Promise<T | false | undefined> | T | false | undefined,
  withinMs: number = deadlineMs,
): Promise<T> {
  const since = performance.now();
  const elapsedMs = () => performance.now() - since;
  let cause: unknown;
  do {
    try {
      const found = await condition();
      if (found !== false && found !== undefined) return found;
      cause = undefined;
    } catch (error) {
      cause = error;
    }
    const pauseMs = Math.max(pauseMsMin, elapsedMs() * pauseShare);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  } while (elapsedMs() < withinMs);
  throw new Error(`waited ${withinMs} ms in vain: ${what}`, { cause });
}
