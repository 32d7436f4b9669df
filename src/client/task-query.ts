import type { SortKey } from "../core/group/results.ts";
import type { TaskState } from "../core/task/state.ts";
import { endpoint } from "./api/endpoint.ts";

/** Task list filters. An absent field matches everything. */
export interface TaskQuery {
  /** Full ids. They also find members of groups. */
  readonly ids?: readonly string[] | undefined;
  readonly states?: readonly TaskState[] | undefined;
  readonly types?: readonly string[] | undefined;
  readonly requiredTags?: readonly string[] | undefined;
  /** An empty list matches only tasks without tags. */
  readonly maxTags?: readonly string[] | undefined;
  /** Unix seconds or RFC 3339. */
  readonly finishedAfter?: string | undefined;
  readonly createdAfter?: string | undefined;
  /** Compared with a task's end, or its creation if it has not ended. Unix seconds or RFC 3339. */
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly node?: string | undefined;
  readonly nodes?: readonly string[] | undefined;
  /** Comma-separated. */
  readonly owner?: string | undefined;
  readonly mine?: boolean | undefined;
  readonly name?: string | undefined;
  readonly schedule?: string | undefined;
  /** Only the members of this group: an id, or a unique prefix, name or key. */
  readonly parent?: string | undefined;
  /** Only the members for this step, in any run unless `parent` is set. */
  readonly step?: string | undefined;
  /** Include the members of all groups. */
  readonly members?: boolean | undefined;
  /** Each is `KEY` or `KEY=VALUE`, and all must match. */
  readonly label?: readonly string[] | undefined;
  readonly search?: string | undefined;
  /** Looks for each word of `search` separately. */
  readonly words?: boolean | undefined;
  readonly retried?: boolean | undefined;
  /** Whether Blanket made the task by itself, as it does a cleanup. */
  readonly automatic?: boolean | undefined;
  /** Whether the task is an array or a workflow run. */
  readonly groups?: boolean | undefined;
  /** Lists only the newest successful run of each schedule. */
  readonly folded?: boolean | undefined;
  readonly limit?: number | undefined;
  readonly offset?: number | undefined;
  /** Resume after this position. Stable even if tasks leave the list. */
  readonly cursor?: string | undefined;
  /** Newest first. */
  readonly reverseSort?: boolean | undefined;
  /** Return the number of matches instead of the tasks. */
  readonly count?: boolean | undefined;
}

type ListOnly = "ids" | "parent" | "members" | "retried" | "folded" | "count";
type Paging = "offset" | "cursor" | "reverseSort";

/** Selects and sorts the members of a group. */
export interface RankingQuery extends Omit<TaskQuery, ListOnly | Paging> {
  /** Such as `result.loss`. By default, the order of steps and items. */
  readonly sort?: SortKey | undefined;
  readonly descending?: boolean | undefined;
}

/** Path and query of `GET /task/`. */
export function taskListPath(query: TaskQuery): string {
  return endpoint("GET /task/", query).path;
}
