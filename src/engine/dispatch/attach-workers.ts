import type { WorkerView } from "../../core/worker.ts";
import type { Workers } from "../execution/workers.ts";
import type { LocalWorkers } from "./local-workers.ts";

interface AttachWorkersDeps {
  readonly workers: Workers;
  readonly localWorkers: LocalWorkers;
}

export interface WantedWorkers {
  readonly tags: readonly string[];
  readonly count: number;
}

/** Adds workers to this node. When `signal` aborts, each finishes its current task and stops. */
export async function attachWorkers(
  { workers, localWorkers }: AttachWorkersDeps,
  { tags, count }: WantedWorkers,
  signal: AbortSignal,
): Promise<readonly WorkerView[]> {
  const added = await localWorkers.add(tags, count, "attached");
  const end = (): void => {
    // Check the exact id: a worker may be gone already, and `stop` would then match it as a prefix.
    for (const { id } of added) if (workers.byId(id) !== undefined) void localWorkers.stop(id);
  };
  signal.addEventListener("abort", end, { once: true });
  if (signal.aborted) end();
  return added;
}
