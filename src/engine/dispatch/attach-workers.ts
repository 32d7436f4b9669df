import type { WorkerView } from "../../core/worker.ts";
import type { EngineContext } from "../context.ts";
import type { LocalWorkers } from "./local-workers.ts";

/** Workers that somebody asks for. */
export interface WantedWorkers {
  readonly tags: readonly string[];
  readonly count: number;
}

/** Adds workers to this node that end, each after the task that it runs, once `signal` aborts. */
export async function attachWorkers(
  { workers }: EngineContext,
  own: LocalWorkers,
  { tags, count }: WantedWorkers,
  signal: AbortSignal,
): Promise<readonly WorkerView[]> {
  const added = await own.add(tags, count, "attached");
  const end = (): void => {
    // Some may have been stopped meanwhile, and their ids begin those of others.
    for (const { id } of added) if (workers.byId(id) !== undefined) void own.stop(id);
  };
  signal.addEventListener("abort", end, { once: true });
  if (signal.aborted) end();
  return added;
}
