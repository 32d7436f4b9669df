import type { ExportedTask } from "../../core/task/exported-task.ts";
import type { TaskFilter } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Files } from "../../ports/files.ts";

type ArchiveFilter = Pick<TaskFilter, "states" | "types">;

/**
 * The newest `limit` archived tasks that match the filter, without duplicates. Stops reading the
 * archive once it has enough tasks or `signal` aborts.
 */
export async function archivedTasks(
  files: Files,
  filter: ArchiveFilter,
  limit: number,
  signal?: AbortSignal,
): Promise<readonly TaskView[]> {
  let found: readonly TaskView[] = [];
  for await (const list of files.kept()) {
    const known = new Set(found.map(keyOf));
    const older = await newestOf(list, filter, limit, signal);
    found = [...older.filter((task) => !known.has(keyOf(task))), ...found].slice(-limit);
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
    const matchesType = types?.includes(task.type) ?? true;
    if (!matchesType || states?.includes(task.state) === false) continue;
    found.delete(keyOf(task));
    found.set(keyOf(task), task);
    const [oldest] = found.size > limit ? found.keys() : [];
    if (oldest !== undefined) found.delete(oldest);
  }
  return [...found.values()];
}

/** The id alone is not unique: all tasks that one idempotency key creates share it. */
function keyOf({ id, createdAt }: TaskView): string {
  return `${id}/${createdAt}`;
}
