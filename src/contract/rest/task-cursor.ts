import { BlanketError } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { parseTime } from "../../core/parse-time.ts";
import type { TaskPosition } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";

/** A pagination cursor, such as `1795514400000-<id>`. It is valid on every node. */
export function formatTaskCursor({ createdAt, id }: Pick<TaskView, "createdAt" | "id">): string {
  return `${parseTime(createdAt)}-${id}`;
}

/** @throws QUERY_INVALID */
export function parseTaskCursor(text: string): TaskPosition {
  const [, createdAt, id = ""] = /^(\d{1,15})-(.+)$/.exec(text) ?? [];
  if (isTaskId(id)) return { createdAt: Number(createdAt), id };
  throw new BlanketError(
    "QUERY_INVALID",
    "cursor is invalid; use the one from the previous page's Link header, or omit it for the first page.",
    { field: "cursor" },
  );
}

/**
 * Fetches the first `count` tasks in pages, so that other requests can run in between, and keeps
 * only what `pick` returns. Uses a cursor, because an offset would skip tasks when earlier ones
 * leave the list.
 */
export async function mapInPages<T>(
  count: number,
  pick: (task: TaskView) => T,
  ask: (limit: number, cursor: string | undefined) => Promise<readonly TaskView[]>,
): Promise<readonly T[]> {
  const picked: T[] = [];
  let cursor: string | undefined;
  while (picked.length < count) {
    const limit = Math.min(limits.listDefault, count - picked.length);
    const tasks = await ask(limit, cursor);
    picked.push(...tasks.map(pick));
    const last = tasks.at(-1);
    if (last === undefined || tasks.length < limit) break;
    cursor = formatTaskCursor(last);
  }
  return picked;
}
