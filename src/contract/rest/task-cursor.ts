import { BlanketError } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { parseTime } from "../../core/parse-time.ts";
import type { TaskPosition } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";

/** The place of a task in listings as a text: `1795514400000-<id>`, the same on every node. */
export function formatTaskCursor({ createdAt, id }: TaskView): string {
  return `${parseTime(createdAt)}-${id}`;
}

/** @throws QUERY_INVALID */
export function parseTaskCursor(text: string): TaskPosition {
  const [, createdAt, id = ""] = /^(\d{1,15})-(.+)$/.exec(text) ?? [];
  if (isTaskId(id)) return { createdAt: Number(createdAt), id };
  throw new BlanketError(
    "QUERY_INVALID",
    "cursor is none that a page gave; take it from its Link header, or leave it out to begin.",
    { field: "cursor" },
  );
}

/**
 * The ids of the first `count` tasks of a list, asked for in pages so that others get their turn
 * between them. Each begins behind the last task of the one before: some may have left the list
 * meanwhile, and by number others would be passed over.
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
