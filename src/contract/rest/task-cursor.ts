import { BlanketError } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { parseTime } from "../../core/parse-time.ts";
import type { TaskPosition } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";

/** A pagination cursor, such as `1795514400000-<id>`. It is valid on every node. */
export function formatTaskCursor({ createdAt, id }: TaskView): string {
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
 * Fetches the ids of the first `count` tasks in pages, so that other requests can run in between.
 * Uses a cursor, because an offset would skip tasks when earlier ones leave the list.
 */
export async function idsInPages(
  count: number,
  ask: (limit: number, cursor: string | undefined) => Promise<readonly TaskView[]>,
): Promise<readonly string[]> {
  const ids: string[] = [];
  let cursor: string | undefined;
  while (ids.length < count) {
    const limit = Math.min(limits.listDefault, count - ids.length);
    const tasks = await ask(limit, cursor);
    ids.push(...tasks.map(({ id }) => id));
    const last = tasks.at(-1);
    if (last === undefined || tasks.length < limit) break;
    cursor = formatTaskCursor(last);
  }
  return ids;
}
