import type { ExportedTask, ImportedTaskBody } from "../../core/task/exported-task.ts";
import type { ArchivePage, TaskFilter, ExportFilter } from "../../core/task/filter.ts";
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
   * The tasks that this node archived last, oldest first. With `newestFirst` or a cursor, a page in
   * order of creation instead. Returns early, with fewer, if `signal` aborts.
   */
  archived(
    filter: TaskFilter,
    page: ArchivePage,
    signal?: AbortSignal,
  ): Promise<readonly TaskView[]>;
  /** Ended tasks, oldest first, including their secrets. */
  export(filter: ExportFilter): AsyncIterable<ExportedTask>;
  /**
   * Imports an ended task and its attempt directories, in attempt order. The files are stored on
   * this node only. A task that already exists is returned unchanged.
   * @throws TASK_GONE, UPLOAD_INVALID
   */
  import(task: ImportedTaskBody, archives: AsyncIterable<PackedAttempt>): Promise<Submitted>;
}
