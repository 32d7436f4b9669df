import type { ExportedTask, ImportedTaskBody } from "../../core/task/exported-task.ts";
import type { ArchivePage, TaskFilter, ExportFilter } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { ResultFile } from "../files.ts";
import type { Submitted } from "./submit.ts";

/** The directory of one attempt as a tar.gz. */
export interface PackedAttempt {
  readonly attempt: number;
  readonly bytes: AsyncIterable<Uint8Array>;
}

/** The content of one of a task's uploads. */
export interface ImportedUpload {
  readonly sha256: string;
  readonly bytes: AsyncIterable<Uint8Array>;
}

/** Moves tasks out of and into the cluster. */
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
  /** Ended tasks, oldest first, and then any unfinished ones. Includes their secrets. */
  export(filter: ExportFilter): AsyncIterable<ExportedTask>;
  /**
   * Imports an ended task and its attempt directories, in attempt order. The files are stored on
   * this node only. A task that already exists is returned unchanged.
   * @throws TASK_GONE, UPLOAD_INVALID
   */
  import(task: ImportedTaskBody, archives: AsyncIterable<PackedAttempt>): Promise<Submitted>;
  /** Opens one of a task's uploads by its hash. @throws FILE_UNKNOWN, NODE_AWAY */
  exportUpload(idOrPrefix: string, sha256: string): Promise<ResultFile>;
  /**
   * Creates a paused copy of an unfinished task, unless the task or a copy exists. Uploads that
   * this node already has may be omitted.
   * @throws TASK_GONE, KEY_REUSED, UPLOAD_INVALID, or FILE_UNKNOWN with the `missing` hashes
   */
  importUnfinished(
    task: ImportedTaskBody,
    uploads: AsyncIterable<ImportedUpload>,
  ): Promise<Submitted>;
}
