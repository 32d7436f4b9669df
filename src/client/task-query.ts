import type { TaskState } from "../core/task/state.ts";

/** Task list filters. An absent field matches everything. */
export interface TaskQuery {
  readonly states?: readonly TaskState[] | undefined;
  readonly types?: readonly string[] | undefined;
  readonly requiredTags?: readonly string[] | undefined;
  /** An empty list matches only tasks without tags. */
  readonly maxTags?: readonly string[] | undefined;
  /** Unix seconds or RFC 3339. */
  readonly finishedAfter?: string | undefined;
  readonly node?: string | undefined;
  readonly limit?: number | undefined;
  readonly offset?: number | undefined;
  /** Resume after this position. Stable even if tasks leave the list. */
  readonly cursor?: string | undefined;
  /** Newest first. */
  readonly reverseSort?: boolean | undefined;
  /** Return the number of matches instead of the tasks. */
  readonly count?: boolean | undefined;
}

/** Path and query of `GET /task/`. */
export function taskListPath(query: TaskQuery): string {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}=${encodeURIComponent(String(value))}`],
  );
  return pairs.length === 0 ? "/task/" : `/task/?${pairs.join("&")}`;
}
