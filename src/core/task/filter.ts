import { userTags } from "../features.ts";
import type { TaskId } from "../ids.ts";
import type { TaskRecord } from "../record/record.ts";
import { isAutomaticKey } from "../spec/automatic-key.ts";
import type { Membership } from "../spec/progress.ts";
import { maskVariables, runVariables } from "../task-type/run-variables.ts";
import type { TaskState } from "./state.ts";

/** Selects tasks. An absent field matches every task. Times are in unix milliseconds. */
export interface TaskFilter {
  /** The task has one of these ids. It may be a member of a group. */
  readonly ids?: readonly TaskId[];
  readonly states?: readonly TaskState[];
  /** Adds to `states` the restored tasks that `restore --resume` would let start. */
  readonly withRestored?: boolean;
  readonly types?: readonly string[];
  readonly owners?: readonly string[];
  /** Set by the engine. Undefined in the list stands for tasks without an account. */
  readonly accounts?: readonly (string | undefined)[];
  /** The task belongs to the caller. `actingAs` turns this into `owners`. */
  readonly mine?: boolean;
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
  /** The task ended at or after this time. For a task that has not ended, its creation counts. */
  readonly since?: number;
  /** The complement of `since`. */
  readonly until?: number;
  /** The task has exactly this name. */
  readonly name?: string;
  /** The task is a run of this schedule. */
  readonly schedule?: string;
  /** The task is a member of this group. The engine resolves a prefix, name or key. */
  readonly parent?: string;
  /** The task is a member for this step of a workflow. */
  readonly step?: string;
  /** Includes the members of all groups, which are otherwise left out unless `parent` is set. */
  readonly members?: boolean;
  /** Whether the task is an array or a workflow run. One that has ended needs a member to count. */
  readonly groups?: boolean;
  /** Set by the engine: whether a member of `parent` still counts. */
  readonly counts?: (member: Membership) => boolean;
  /** Set by the engine: the runs that `parent` continues, whose members count as its own. */
  readonly earlierParents?: readonly TaskId[];
  /** Selects only the newest matching successful run of each schedule. */
  readonly folded?: boolean;
  /** Set by the engine: the runs that `folded` leaves out. */
  readonly hidden?: ReadonlySet<TaskId>;
  /** The task has all of these labels. */
  readonly labels?: readonly LabelFilter[];
  /** Whether another task is a manual retry of this one. */
  readonly retried?: boolean;
  /** Whether Blanket made the task by itself. */
  readonly automatic?: boolean;
  /** A substring of the id, name, labels, type, key, tags or environment values, in any case. */
  readonly search?: string;
  /** Each word of `search` is looked for separately. */
  readonly words?: boolean;
}

export interface LabelFilter {
  readonly key: string;
  /** If absent, any value matches. */
  readonly value?: string;
}

/** Selects the finished tasks to export. An absent field matches every task. */
export interface ExportFilter extends Pick<TaskFilter, "finishedAfter" | "types"> {
  /** Adds the unfinished tasks of these types, regardless of `finishedAfter`. */
  readonly isAll?: boolean;
}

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

export type ArchivePage = Pick<TaskPage, "limit"> &
  Partial<Pick<TaskPage, "newestFirst" | "after">>;

export function comparePositions(a: TaskPosition, b: TaskPosition): number {
  if (a.createdAt !== b.createdAt) return a.createdAt - b.createdAt;
  if (a.id === b.id) return 0;
  return a.id < b.id ? -1 : 1;
}

/** The facts about a task that can be filtered on without its record. */
export interface TaskSummary {
  readonly account?: string | undefined;
  readonly type: string;
  readonly tags: readonly string[];
  readonly createdAt: number;
  /** 0 if the task has not ended. */
  readonly finishedAt: number;
  readonly details: Pick<TaskRecord["decided"]["spec"], "name" | "labels" | "schedule"> | undefined;
}

/** Ignores `ids`, `states`, `nodes`, `owners`, `retried`, `automatic`, `groups` and `search`. */
export function summaryMatches(task: TaskSummary, filter: TaskFilter): boolean {
  if (filter.types !== undefined && !filter.types.includes(task.type)) return false;
  if (filter.accounts?.includes(task.account) === false) return false;
  return detailsMatch(task, filter) && timesMatch(task, filter) && tagsMatch(task.tags, filter);
}

function detailsMatch(task: TaskSummary, { name, schedule, labels = [] }: TaskFilter): boolean {
  if (name !== undefined && name !== task.details?.name) return false;
  if (schedule !== undefined && schedule !== task.details?.schedule?.name) return false;
  return labels.every((label) => hasLabel(task, label));
}

function hasLabel({ details }: TaskSummary, { key, value }: LabelFilter): boolean {
  const labels = details?.labels;
  if (labels === undefined || !Object.hasOwn(labels, key)) return false;
  return value === undefined || labels[key] === value;
}

function timesMatch({ createdAt, finishedAt }: TaskSummary, filter: TaskFilter): boolean {
  if (!isWithin(createdAt, filter.createdAfter, filter.createdBefore)) return false;
  if (!isWithin(finishedAt || createdAt, filter.since, filter.until)) return false;
  const { finishedAfter, finishedBefore } = filter;
  if (finishedAfter === undefined && finishedBefore === undefined) return true;
  return finishedAt > 0 && isWithin(finishedAt, finishedAfter, finishedBefore);
}

function isWithin(time: number, from = -Infinity, to = Infinity): boolean {
  return time >= from && time < to;
}

export function tagsMatch(
  tags: readonly string[],
  filter: { readonly [Name in "requiredTags" | "maxTags"]?: readonly string[] | undefined },
): boolean {
  const { requiredTags, maxTags } = filter;
  if (requiredTags?.some((tag) => !tags.includes(tag)) === true) return false;
  return maxTags === undefined || tags.every((tag) => maxTags.includes(tag));
}

/**
 * Applies `search`. A label is searched as `key=value`. Variables are searched as they are shown,
 * or a series of searches would reveal a masked value.
 */
export function containsText(record: TaskRecord, { search = "", words }: TaskFilter): boolean {
  const { spec } = record.decided;
  const { type, name = "", key = "", labels = {}, tags, environment } = spec;
  const { variables } = maskVariables(spec, runVariables(undefined, spec));
  const pairs = Object.entries(labels).map((pair) => pair.join("="));
  const fields = [
    type,
    name,
    ...pairs,
    ...userTags(tags),
    ...Object.keys(environment).map((each) => variables[each] ?? ""),
  ];
  const text = search.toLowerCase();
  if (!words) return contains([record.id, key, ...fields], text);
  // A short word, such as the 4 in `exit 4`, occurs in most ids and automatic keys by chance.
  const isInId = (word: string) => word.length >= idWordMin && contains([record.id, key], word);
  const chosenKey = isAutomaticKey(key) ? "" : key;
  return text.split(/\s+/).every((word) => contains([chosenKey, ...fields], word) || isInId(word));
}

const idWordMin = 4;

function contains(places: readonly string[], text: string): boolean {
  return places.some((place) => place.toLowerCase().includes(text));
}
