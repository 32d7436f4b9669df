import { setTimeout as sleep } from "node:timers/promises";

import { mayPass } from "../failures.ts";

// A group takes a request for each member, so these helpers pace and repeat requests.

/** Concurrent requests: enough to hide latency, but too few to fill the node's queues. */
const atOnce = 8;

/** Long enough for a node's restart. */
const patienceMs = 30_000;
const pauseMs = 500;

/** Repeats an idempotent request while the node is away or limits the request rate. */
export async function patiently<T>(request: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  const deadline = Date.now() + patienceMs;
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (!mayPass(error) || Date.now() > deadline) throw error;
      await sleep(pauseMs, undefined, { signal });
    }
  }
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
