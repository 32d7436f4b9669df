import type { TaskRecord } from "./record.ts";
import type { TaskView } from "./task-view.ts";

/** Everything that another cluster needs to import a finished task, except its files. */
export interface ImportedTaskBody {
  /** Includes the unmasked environment, so it may contain secrets. */
  readonly record: TaskRecord;
  /** Names of the nodes that the task ran on, keyed by node id. */
  readonly nodes: Readonly<Record<string, string>>;
}

/** One line of an export: the task's REST view plus the fields that an import reads. */
export type ExportedTask = TaskView & ImportedTaskBody;
