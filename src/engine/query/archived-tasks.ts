import { withLaterFields } from "../../core/older-data/archived-task.ts";
import type { Membership } from "../../core/spec/progress.ts";
import { causeOf } from "../../core/task/cause-of.ts";
import type { ExportedTask } from "../../core/task/exported-task.ts";
import {
  comparePositions,
  containsText,
  summaryMatches,
  type ArchivePage,
  type TaskFilter,
  type TaskPosition,
} from "../../core/task/filter.ts";
import { finishedAt } from "../../core/task/leaves-at.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Files } from "../../ports/files.ts";

/** Implements `ExportControl.archived`. Stops reading the archive if `signal` aborts. */
export function archivedTasks(
  files: Files,
  filter: TaskFilter,
  page: ArchivePage,
  signal?: AbortSignal,
): Promise<readonly TaskView[]> {
  const lists = matchingLists(files, filter, signal);
  const isSorted = page.newestFirst === true || page.after !== undefined;
  return isSorted ? newestCreated(lists, page) : lastArchived(lists, page.limit);
}

/** The archive's files, newest first. Each lists its tasks in the order of archiving. */
type Lists = AsyncIterable<AsyncIterable<ExportedTask>>;

async function* matchingLists(files: Files, filter: TaskFilter, signal?: AbortSignal): Lists {
  async function* matching(list: AsyncIterable<ExportedTask>): AsyncGenerator<ExportedTask> {
    for await (const task of list) {
      if (signal?.aborted === true) return;
      if (matches(task, filter)) yield task;
    }
  }
  for await (const list of files.kept()) {
    yield matching(list);
    if (signal?.aborted === true) return;
  }
}

function matches(task: ExportedTask, filter: TaskFilter): boolean {
  const { type, tags, state, node, account, record } = task;
  if (filter.states?.includes(state) === false) return false;
  if (filter.nodes?.includes(node ?? "") === false) return false;
  if (filter.owners?.includes(viewOf(task).owner) === false) return false;
  if (filter.search !== undefined && !containsText(record, filter)) return false;
  if (!membershipMatches(record.decided.spec.member, filter)) return false;
  const times = { createdAt: record.createdAt, finishedAt: finishedAt(record) };
  return summaryMatches({ type, tags, account, ...times, details: record.decided.spec }, filter);
}

/** The group has left the index too, so `parent` can only be its id or a prefix of that. */
function membershipMatches(member: Membership | undefined, filter: TaskFilter): boolean {
  const { parent, step, members = false } = filter;
  if (step !== undefined && member?.step !== step) return false;
  if (parent === undefined) return members || member === undefined;
  return member?.group.startsWith(parent.toLowerCase()) === true;
}

/** Reads only as many files as it needs. */
async function lastArchived(lists: Lists, limit: number): Promise<readonly TaskView[]> {
  let found: readonly TaskView[] = [];
  for await (const list of lists) {
    const known = new Set(found.map(keyOf));
    const older = await lastOf(list, limit);
    found = [...older.filter((task) => !known.has(keyOf(task))), ...found].slice(-limit);
    if (found.length >= limit) break;
  }
  return found;
}

async function lastOf(
  list: AsyncIterable<ExportedTask>,
  limit: number,
): Promise<readonly TaskView[]> {
  const found = new Map<string, TaskView>();
  for await (const task of list) {
    found.delete(keyOf(task));
    found.set(keyOf(task), viewOf(task));
    const [oldest] = found.size > limit ? found.keys() : [];
    if (oldest !== undefined) found.delete(oldest);
  }
  return [...found.values()];
}

/** Reads every file, with at most two pages in memory. */
async function newestCreated(
  lists: Lists,
  { limit, after }: ArchivePage,
): Promise<readonly TaskView[]> {
  let found = new Map<string, TaskPosition & { readonly view: TaskView }>();
  const newest = () =>
    [...found].toSorted(([, a], [, b]) => comparePositions(b, a)).slice(0, limit);
  for await (const list of lists) {
    for await (const task of list) {
      const { id, createdAt } = task.record;
      if (after !== undefined && comparePositions(task.record, after) >= 0) continue;
      found.set(keyOf(task), { id, createdAt, view: viewOf(task) });
      if (found.size > 2 * limit) found = new Map(newest());
    }
  }
  return newest().map(([, { view }]) => view);
}

function viewOf({ record, nodes: _nodes, plan: _plan, ...task }: ExportedTask): TaskView {
  const cause = task.reason === null ? null : causeOf(task);
  // All copies left with the task.
  return { ...withLaterFields(task, record.decided.spec), cause, copies: null };
}

/** The id alone is not unique: all tasks that one idempotency key creates share it. */
function keyOf({ id, createdAt }: TaskView): string {
  return `${id}/${createdAt}`;
}
