import type { TaskRecord } from "../record/record.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { TaskView } from "./task-view.ts";

/** Everything that another cluster needs to import a task, except its files. */
export interface ImportedTaskBody {
  /** Includes the unmasked environment, so it may contain secrets. */
  readonly record: TaskRecord;
  /** Names of the nodes that the task ran on, keyed by node id. */
  readonly nodes: Readonly<Record<string, string>>;
  /** The content of the blob `spec.workflow.plan`, which names the steps of a workflow run. */
  readonly plan?: string;
}

/** One line of an export: the task's REST view plus the fields that an import reads. */
export type ExportedTask = TaskView &
  ImportedTaskBody & { readonly format?: typeof unfinishedFormat };

/** The `format` of an unfinished task's line. An ended task's line has none, which means 1. */
export const unfinishedFormat = 2;

/**
 * Why an unfinished task cannot continue in another cluster, or undefined if it can. The copy gets
 * a new identity, so its links to other unfinished tasks would lead nowhere.
 */
export function importObstacle(spec: TaskSpec): string | undefined {
  if (spec.array !== undefined || spec.workflow !== undefined) return "is an unfinished group";
  if (spec.member !== undefined) return "is an unfinished member of a group";
  if (spec.after?.some(({ ended }) => ended === undefined) === true) return "waits for other tasks";
  // An export has only the list, and not the files that it names.
  return spec.files.some(({ isList }) => isList)
    ? "has the outputs of a group as input"
    : undefined;
}

/** The bytes that the tarballs of one imported task may use together. */
export interface UnpackQuota {
  readonly bytesMax: number;
  usedBytes: number;
}
