import type { WorkerId } from "../../core/ids.ts";
import type { WorkerView } from "../../core/worker.ts";

/** The lifetime of attached workers. Aborted by the caller, or when the workers are lost. */
export interface WorkerHold {
  readonly signal: AbortSignal;
  abort(): void;
}

/** Manages the workers of all nodes. */
export interface WorkerControl {
  workers(): Promise<readonly WorkerView[]>;
  /** @throws WORKER_UNKNOWN, ID_AMBIGUOUS */
  worker(idOrPrefix: string): Promise<WorkerView>;
  /**
   * Adds `count` workers to `node` (a name, id or id prefix), which defaults to this node.
   * @throws FIELD_INVALID, QUEUE_FULL, NODE_UNKNOWN, NODE_AWAY
   */
  addWorkers(tags: readonly string[], count: number, node?: string): Promise<readonly WorkerView[]>;
  /**
   * Like `addWorkers`, but the workers stop when `hold` aborts. If their node is lost first, this
   * aborts `hold`.
   */
  attachWorkers(
    tags: readonly string[],
    count: number,
    hold: WorkerHold,
    node?: string,
  ): Promise<readonly WorkerView[]>;
  /** The worker stops after its current task. */
  stopWorker(idOrPrefix: string): Promise<WorkerView>;
  pauseWorker(idOrPrefix: string): Promise<WorkerView>;
  resumeWorker(idOrPrefix: string): Promise<WorkerView>;
  /** Like `resumeWorker`, but succeeds if the worker is already accepting tasks. */
  restartWorker(idOrPrefix: string): Promise<WorkerView>;
  /** Resolves a prefix to the worker's full id. */
  workerId(idOrPrefix: string): Promise<WorkerId>;
}
