import { policies, withRetries } from "../retry.ts";

// A group can take many requests, so these helpers pace and repeat requests.

/** Concurrent requests: enough to hide latency, but too few to fill the node's queues. */
const atOnce = 8;

/** Repeats an idempotent request while the node restarts. */
export function patiently<T>(request: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  return withRetries(policies.request, request, { signal });
}

/** Acts on a few items at a time. After a failure, it waits for those and starts no more. */
export async function eachAtOnce<T>(
  items: Iterable<T> | AsyncIterable<T>,
  act: (item: T) => Promise<void>,
): Promise<void> {
  // A worker that throws closes the shared generator, which stops the other workers.
  const shared = (async function* () {
    yield* items;
  })();
  async function work(): Promise<void> {
    for await (const item of shared) await act(item);
  }
  const results = await Promise.allSettled(Array.from({ length: atOnce }, work));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}
