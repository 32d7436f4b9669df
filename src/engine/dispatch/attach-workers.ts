import type { WorkerView } from "../../core/worker.ts";
import type { Workers } from "../execution/workers.ts";
import type { LocalWorkers } from "./local-workers.ts";

interface AttachWorkersDeps {
  readonly workers: Workers;
  readonly localWorkers: LocalWorkers;
}

/** Workers that somebody asks for. */
export interface WantedWorkers {
  readonly tags: readonly string[];
  readonly count: number;
}

/** Adds workers to this node that end, each after the task that it runs, once `signal` aborts. */
export async function attachWorkers(
  { workers, localWorkers }: AttachWorkersDeps,
  { tags, count }: WantedWorkers,
  signal: AbortSignal,
): Promise<readonly WorkerView[]> {
  const added = await localWorkers.add(tags, count, "attached");
  const end = (): void => {
    // Some may have been stopped meanwhile, and their ids begin those of others.
    for (const { id } of added) if (workers.byId(id) !== undefined) void localWorkers.stop(id);
  };
  signal.addEventListener("abort", end, { once: true });
  if (signal.aborted) end();
  return added;
}
