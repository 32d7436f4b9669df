import { setTimeout as sleep } from "node:timers/promises";

import { BlanketError } from "../../core/errors.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { print } from "../terminal/terminal.ts";

/** Concurrent requests: enough to hide latency, but too few to fill the node's queues. */
const atOnceDefault = 8;

/** Changes to tasks share synced writes. With fewer, a cancel loses its race with short tasks. */
export const taskChangesAtOnce = 64;

/** Attempts per id while the node limits the request rate and lets no other request through. */
const triesMax = 10;

type Outcome =
  | { readonly kind: "done"; readonly text: string }
  | { readonly kind: "failed"; readonly error: unknown };

/**
 * Runs `act` for each id and prints the results in order. A failure is reported and does not stop
 * the others. The first failure sets the exit code.
 */
export async function forEachId(
  ids: readonly string[],
  act: (id: string) => Promise<string>,
  atOnce = atOnceDefault,
): Promise<void> {
  const waiting = ids.entries();
  const outcomes = ids.map(() => Promise.withResolvers<Outcome>());
  const progress = { done: 0 };

  async function work(): Promise<void> {
    for (const [index, id] of waiting) {
      // Store failures as values, so that they are reported in order.
      outcomes[index]?.resolve(await outcomeOf(() => act(id), progress));
    }
  }

  const workers = Array.from({ length: Math.min(atOnce, ids.length) }, work);
  let firstFailure: number | undefined;
  for (const { promise } of outcomes) {
    const outcome = await promise;
    if (outcome.kind === "done") {
      await print(outcome.text);
      continue;
    }
    const code = reportFailure(outcome.error);
    firstFailure ??= code;
  }
  await Promise.all(workers);
  if (firstFailure !== undefined) process.exitCode ||= firstFailure;
}

/** A long list exceeds a node's rate limit. A rejected request is safe to repeat. */
async function outcomeOf(
  act: () => Promise<string>,
  progress: { done: number },
  triesLeft = triesMax,
): Promise<Outcome> {
  const doneBefore = progress.done;
  try {
    const text = await act();
    progress.done += 1;
    return { kind: "done", text };
  } catch (error) {
    const isLimited = error instanceof BlanketError && error.code === "REQUESTS_TOO_MANY";
    // A longer delay is the penalty for invalid tokens, which waiting does not fix.
    const isBrief = isLimited && error.details["retryAfterSeconds"] === 1;
    if (!isBrief || triesLeft <= 1) return { kind: "failed", error };
    await sleep(1_000);
    return outcomeOf(act, progress, progress.done > doneBefore ? triesMax : triesLeft - 1);
  }
}
