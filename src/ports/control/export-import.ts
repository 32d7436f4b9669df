import type { ExportedTask, ImportedTaskBody } from "../../core/task/exported-task.ts";
import type { TaskFilter, ExportFilter } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Submitted } from "./submit.ts";

/** The directory of one attempt as a tar.gz. */
export interface PackedAttempt {
  readonly attempt: number;
  readonly bytes: AsyncIterable<Uint8Array>;
}

/** Moves ended tasks out of and into the cluster. */
export interface ExportControl {
  /**
   * The newest of those tasks that have left the cluster and are kept on this node; fewer once
   * `signal` aborts.
   */
  archived(
    filter: Pick<TaskFilter, "states" | "types">,
    limit: number,
    signal?: AbortSignal,
  ): Promise<readonly TaskView[]>;
  /** Tasks that have ended, oldest first, secrets included. */
  export(filter: ExportFilter): AsyncIterable<ExportedTask>;
  /**
   * Takes in an ended task with the directories of its attempts, in their order; they stay on this
   * node. One that is known here is answered as it is. @throws TASK_GONE, UPLOAD_INVALID
   */
  import(task: ImportedTaskBody, archives: AsyncIterable<PackedAttempt>): Promise<Submitted>;
}
