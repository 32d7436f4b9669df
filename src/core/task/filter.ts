import type { TaskId } from "../ids.ts";
import type { TaskState } from "./state.ts";

/** Which tasks; an absent field does not restrict. Times in unix milliseconds. */
export interface TaskFilter {
  readonly states?: readonly TaskState[];
  readonly types?: readonly string[];
  /** The task names all of these. */
  readonly requiredTags?: readonly string[];
  /** The task names none but these. */
  readonly maxTags?: readonly string[];
  readonly createdAfter?: number;
  readonly createdBefore?: number;
  readonly finishedAfter?: number;
  readonly finishedBefore?: number;
  /** Claimed by one of the nodes of these names. */
  readonly nodes?: readonly string[];
  /** Occurs in the id, type, key, tags or environment values. */
  readonly search?: string;
}

/** Which of the tasks that have ended are exported; an absent field does not restrict. */
export type ExportFilter = Pick<TaskFilter, "finishedAfter" | "types">;

/** Where a task stands in every list: by age, and by id among those of one age. */
export interface TaskPosition {
  /** Unix milliseconds. */
  readonly createdAt: number;
  readonly id: TaskId;
}

/** Which part of a list, in which order. */
export interface TaskPage {
  readonly limit: number;
  readonly offset: number;
  /** Newest first; otherwise oldest first. */
  readonly newestFirst: boolean;
  /** Only what comes behind this place in that order, whether its task still exists or not. */
  readonly after?: TaskPosition;
}
