import { reportFailure } from "../terminal/report-failure.ts";
import { print } from "../terminal/terminal.ts";

/** Concurrent requests: enough to hide latency, but too few to fill the node's queues. */
const atOnceDefault = 8;

/** Changes to tasks share synced writes. With fewer, a cancel loses its race with short tasks. */
export const taskChangesAtOnce = 64;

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
  const outcomes = ids.map(() => Promise.withResolvers<string | { readonly error: unknown }>());

  async function work(): Promise<void> {
    for (const [index, id] of waiting) {
      // Store failures as values, so that they are reported in order.
      outcomes[index]?.resolve(await act(id).catch((error: unknown) => ({ error })));
    }
  }

  const workers = Array.from({ length: Math.min(atOnce, ids.length) }, work);
  let firstFailure: number | undefined;
  for (const { promise } of outcomes) {
    const outcome = await promise;
    if (typeof outcome === "string") {
      await print(outcome);
      continue;
    }
    const code = reportFailure(outcome.error);
    firstFailure ??= code;
  }
  await Promise.all(workers);
  if (firstFailure !== undefined) process.exitCode ||= firstFailure;
}
