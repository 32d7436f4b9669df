interface Pausable {
  readonly id: string;
  readonly kind: string;
  paused: boolean;
  stopping: boolean;
}

/**
 * The node's own slots are made anew on every start, and a GPU slot only once its card is detected.
 * Their pauses are therefore kept by id.
 */
export interface WorkerPauses<Worker> {
  /** Also ends a pending stop. */
  set(worker: Worker, paused: boolean): void;
  /** The ids of the node's own slots that are paused, including those that do not exist now. */
  slots(): readonly string[];
  /** Replaces them with those that were read from the store. */
  restoreSlots(ids: readonly string[]): void;
}

export function createWorkerPauses<Worker extends Pausable>(
  workers: ReadonlyMap<string, Worker>,
  onChange: (worker: Worker) => void,
): WorkerPauses<Worker> {
  let slots = new Set<string>();
  return {
    set(worker, paused) {
      worker.stopping = false;
      worker.paused = paused;
      if (!paused) slots.delete(worker.id);
      else if (worker.kind === "node") slots.add(worker.id);
      onChange(worker);
    },
    slots: () => [...slots],
    restoreSlots(ids) {
      slots = new Set(ids);
      for (const worker of workers.values()) {
        if (worker.kind !== "node") continue;
        worker.paused = slots.has(worker.id);
        onChange(worker);
      }
    },
  };
}
