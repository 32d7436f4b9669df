import type { TaskRecord } from "./record.ts";
import type { TaskView } from "./task-view.ts";

/** What another cluster needs to take in an ended task: everything but its files. */
export interface ImportedTaskBody {
  /** With the environment as it was given, secrets included. */
  readonly record: TaskRecord;
  /** Names by id of the nodes that it ran on. */
  readonly nodes: Readonly<Record<string, string>>;
}

/** One line of an export: the task as REST shows it, and what an import reads. */
export type ExportedTask = TaskView & ImportedTaskBody;
