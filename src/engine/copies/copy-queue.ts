import type { TaskId } from "../../core/ids.ts";
import type { Clock } from "../../ports/clock.ts";

/** Tasks whose copies need attention. It is not stored: a scan of the records fills it again. */
export interface CopyQueue {
  /** Queues the task. If it is being worked on, it is looked at again afterwards. */
  add(id: TaskId): void;
  /** The tasks that are queued, being worked on, or waiting for a retry. */
  ids(): readonly TaskId[];
  /** Drops all tasks. Work in progress finishes, and is not retried. */
  clear(): void;
}

/** Gives the broadcast a head start, because a node only accepts a copy of a task that it knows. */
const startDelayMs = 25;
const retryMsMin = 250;
const retryMsMax = 15_000;

/** `work` resolves to false if it must be retried, and never rejects. */
export function createCopyQueue(
  clock: Clock,
  concurrency: number,
  work: (id: TaskId) => Promise<boolean>,
): CopyQueue {
  /** Each maps a task to its number of failures so far. */
  const ready = new Map<TaskId, number>();
  const waiting = new Map<TaskId, { readonly failures: number; readonly dueAt: number }>();
  const active = new Set<TaskId>();
  let cancelStart: (() => void) | undefined;
  let cancelRetry: (() => void) | undefined;
  let generation = 0;

  function startMore(): void {
    for (const [id, failures] of ready) {
      if (active.size >= concurrency) return;
      if (active.has(id)) continue;
      ready.delete(id);
      active.add(id);
      void run(id, failures);
    }
  }

  async function run(id: TaskId, failures: number): Promise<void> {
    const startedIn = generation;
    const isDone = await work(id);
    active.delete(id);
    if (!isDone && !ready.has(id) && startedIn === generation) {
      const dueAt = clock.monotonic() + Math.min(retryMsMin * 2 ** failures, retryMsMax);
      waiting.set(id, { failures: failures + 1, dueAt });
      cancelRetry ??= clock.after(retryMsMin, retryDue);
    }
    startMore();
  }

  function retryDue(): void {
    const now = clock.monotonic();
    for (const [id, { failures, dueAt }] of waiting) {
      if (dueAt > now) continue;
      waiting.delete(id);
      ready.set(id, failures);
    }
    cancelRetry = waiting.size === 0 ? undefined : clock.after(retryMsMin, retryDue);
    startMore();
  }

  return {
    add(id) {
      waiting.delete(id);
      ready.set(id, 0);
      cancelStart ??= clock.after(startDelayMs, () => {
        cancelStart = undefined;
        startMore();
      });
    },
    ids: () => [...ready.keys(), ...active, ...waiting.keys()],
    clear() {
      generation += 1;
      ready.clear();
      waiting.clear();
      cancelStart?.();
      cancelRetry?.();
      cancelStart = undefined;
      cancelRetry = undefined;
    },
  };
}
