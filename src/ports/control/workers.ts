import type { WorkerId } from "../../core/ids.ts";
import type { WorkerView } from "../../core/worker.ts";

/** What attached workers live by: whoever holds them ends it, or their loss does. */
export interface WorkerHold {
  readonly signal: AbortSignal;
  abort(): void;
}

/** Manages the workers of all nodes. */
export interface WorkerControl {
  /** Those of all nodes. */
  workers(): Promise<readonly WorkerView[]>;
  /** @throws WORKER_UNKNOWN, ID_AMBIGUOUS */
  worker(idOrPrefix: string): Promise<WorkerView>;
  /**
   * Adds `count` workers, to this node unless another is named as in `NodeControl.node`.
   * @throws FIELD_INVALID, QUEUE_FULL, NODE_UNKNOWN, NODE_AWAY
   */
  addWorkers(tags: readonly string[], count: number, node?: string): Promise<readonly WorkerView[]>;
  /**
   * The same with workers that end with `hold`. Where they are lost before, because their node is,
   * it is aborted.
   */
  attachWorkers(
    tags: readonly string[],
    count: number,
    hold: WorkerHold,
    node?: string,
  ): Promise<readonly WorkerView[]>;
  /** The worker ends after the task that it runs. */
  stopWorker(idOrPrefix: string): Promise<WorkerView>;
  pauseWorker(idOrPrefix: string): Promise<WorkerView>;
  resumeWorker(idOrPrefix: string): Promise<WorkerView>;
  /** As `resumeWorker`, but one that takes tasks already is no mistake. */
  restartWorker(idOrPrefix: string): Promise<WorkerView>;
  /** Resolved prefix of a worker, for callers that keep it. */
  workerId(idOrPrefix: string): Promise<WorkerId>;
}
