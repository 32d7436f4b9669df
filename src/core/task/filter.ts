import type { TaskId } from "../ids.ts";
import type { TaskState } from "./state.ts";

/** Selects tasks. An absent field matches every task. Times are in unix milliseconds. */
export interface TaskFilter {
  readonly states?: readonly TaskState[];
  readonly types?: readonly string[];
  /** The task has all of these tags. */
  readonly requiredTags?: readonly string[];
  /** The task has no tags other than these. */
  readonly maxTags?: readonly string[];
  readonly createdAfter?: number;
  readonly createdBefore?: number;
  readonly finishedAfter?: number;
  readonly finishedBefore?: number;
  /** The task was claimed by a node with one of these names. */
  readonly nodes?: readonly string[];
  /** A substring of the id, type, key, tags or environment values. */
  readonly search?: string;
}

/** Selects the finished tasks to export. An absent field matches every task. */
export type ExportFilter = Pick<TaskFilter, "finishedAfter" | "types">;

/** The sort key of every task list: creation time, then id. */
export interface TaskPosition {
  /** Unix milliseconds. */
  readonly createdAt: number;
  readonly id: TaskId;
}

export interface TaskPage {
  readonly limit: number;
  readonly offset: number;
  /** If false, the oldest task comes first. */
  readonly newestFirst: boolean;
  /** Cursor: the page starts after this position, even if that task no longer exists. */
  readonly after?: TaskPosition;
}
