// Gets the small results of many tasks in one request. A caller asks for any other result singly,
// which can show progress, continue after a break, wake a node, and works with older nodes.

import { readLines } from "../../archive/read-lines.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { ReadAnswer } from "../../core/peer/reads.ts";
import type { Body } from "../api/endpoint.ts";
import { hasCode } from "../failures.ts";
import type { ReadRoute, ResultRequests } from "./results.ts";

export type Listed = Body<ReadRoute>["tasks"][number];

export interface Reading<T, K extends ReadRoute> {
  readonly route: K;
  readonly options: Omit<Body<K>, "tasks">;
  readsOf(item: T): readonly Listed[];
  /** How many tasks an item is worth in memory. Default: one. */
  weightOf?(item: T): number;
  readonly signal?: AbortSignal | undefined;
}

/** Yields each item in order, with one answer for each of its reads. An answer may be empty. */
export async function* readAhead<T, K extends ReadRoute, Event = unknown>(
  client: Pick<ResultRequests, "readMany">,
  items: AsyncIterable<T>,
  reading: Reading<T, K>,
): AsyncGenerator<readonly [T, readonly ReadAnswer<Event>[]]> {
  for await (const window of windowsOf(items, reading)) {
    const answers = answersTo(client, window.flatMap(reading.readsOf), reading);
    try {
      for (const item of window) {
        reading.signal?.throwIfAborted();
        const own: ReadAnswer[] = [];
        for (const { id } of reading.readsOf(item))
          own.push((await answers.next()).value ?? { id });
        yield [item, own as ReadAnswer<Event>[]];
      }
      // Reading to the end keeps the connection for the next request.
      await answers.next();
    } finally {
      await answers.return(undefined);
    }
  }
}

/** If the source fails, the items before that are still yielded. */
async function* windowsOf<T>(
  items: AsyncIterable<T>,
  { weightOf = () => 1 }: Pick<Reading<T, ReadRoute>, "weightOf">,
): AsyncGenerator<readonly T[]> {
  let window: T[] = [];
  let weight = 0;
  try {
    for await (const item of items) {
      window.push(item);
      weight += weightOf(item);
      if (weight < limits.readsMax) continue;
      yield window;
      window = [];
      weight = 0;
    }
  } catch (error) {
    yield window;
    throw error;
  }
  yield window;
}

/** Ends early if the node does not answer the rest. A broken response is continued. */
async function* answersTo<K extends ReadRoute>(
  client: Pick<ResultRequests, "readMany">,
  reads: readonly Listed[],
  { route, options, signal }: Pick<Reading<never, K>, "route" | "options" | "signal">,
): AsyncGenerator<ReadAnswer, undefined> {
  // One read is as cheap on its own.
  for (let done = 0; reads.length - done > 1;) {
    signal?.throwIfAborted();
    const before = done;
    const body = { ...options, tasks: reads.slice(done, done + limits.readsMax) } as Body<K>;
    const response = await client.readMany(route, body, signal).catch(unlessRefused);
    if (response === undefined) return;
    for await (const answer of wholeLines(response)) {
      if (answer.id !== reads[done]?.id) return;
      done += 1;
      yield answer;
    }
    if (done === before) return;
  }
}

/** An older node, a proxy or a task's own token may refuse the route, and allow single reads. */
function unlessRefused(error: unknown): undefined {
  if (!(error instanceof BlanketError) || hasCode(error, "NODE_UNREACHABLE")) throw error;
}

/** Stops at a break, or at a line that was cut. The caller sees that answers are missing. */
async function* wholeLines(response: AsyncIterable<Uint8Array>): AsyncGenerator<ReadAnswer> {
  try {
    for await (const line of readLines(response)) yield JSON.parse(line) as ReadAnswer;
  } catch {
    // If the cause lasts, the next request reports it.
  }
}
