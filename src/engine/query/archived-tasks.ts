import type { ExportedTask } from "../../core/task/exported-task.ts";
import type { TaskFilter } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Files } from "../../ports/files.ts";

type ArchiveFilter = Pick<TaskFilter, "states" | "types">;

/**
 * The newest `limit` of the kept tasks that the filter leaves, each once. No list is read that is
 * older than these, and none once `signal` says that nobody waits for the answer.
 */
export async function archivedTasks(
  files: Files,
  filter: ArchiveFilter,
  limit: number,
  signal?: AbortSignal,
): Promise<readonly TaskView[]> {
  let found: readonly TaskView[] = [];
  for await (const list of files.kept()) {
    const known = new Set(found.map(nameOf));
    const older = await newestOf(list, filter, limit, signal);
    found = [...older.filter((task) => !known.has(nameOf(task))), ...found].slice(-limit);
    if (found.length >= limit || signal?.aborted === true) break;
  }
  return found;
}

async function newestOf(
  list: AsyncIterable<ExportedTask>,
  { states, types }: ArchiveFilter,
  limit: number,
  signal: AbortSignal | undefined,
): Promise<readonly TaskView[]> {
  const found = new Map<string, TaskView>();
  for await (const { record: _record, nodes: _nodes, ...task } of list) {
    if (signal?.aborted === true) break;
    const isAsked = types?.includes(task.type) ?? true;
    if (!isAsked || states?.includes(task.state) === false) continue;
    found.delete(nameOf(task));
    found.set(nameOf(task), task);
    const [oldest] = found.size > limit ? found.keys() : [];
    if (oldest !== undefined) found.delete(oldest);
  }
  return [...found.values()];
}

/** A key gives one id to all that it makes. */
function nameOf({ id, createdAt }: TaskView): string {
  return `${id}/${createdAt}`;
}
