import type { TaskRecord } from "./record.ts";
import type { TaskView } from "./task-view.ts";

/** Everything that another cluster needs to import a task, except its files. */
export interface ImportedTaskBody {
  /** Includes the unmasked environment, so it may contain secrets. */
  readonly record: TaskRecord;
  /** Names of the nodes that the task ran on, keyed by node id. */
  readonly nodes: Readonly<Record<string, string>>;
}

/** One line of an export: the task's REST view plus the fields that an import reads. */
export type ExportedTask = TaskView &
  ImportedTaskBody & { readonly format?: typeof unfinishedFormat };

/** The `format` of an unfinished task's line. An ended task's line has none, which means 1. */
export const unfinishedFormat = 2;

/** The bytes that the tarballs of one imported task may use together. */
export interface UnpackQuota {
  readonly bytesMax: number;
  usedBytes: number;
}
