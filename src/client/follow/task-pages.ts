import { limits } from "../../core/limits.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { TaskQuery } from "../task-query.ts";

/** Fetches one page of a list of tasks. A short page is the last. */
export type TaskList<T = TaskView> = (
  page: Pick<TaskQuery, "cursor" | "reverseSort"> & { readonly limit: number },
) => Promise<readonly T[]>;

export type Pages<T = TaskView> = AsyncGenerator<readonly T[]>;

type Position = Pick<TaskView, "createdAt" | "id">;

/** Yields at least one page. Uses a cursor, because an offset skips tasks if others leave. */
export async function* pagesOf<T extends Position>(
  list: TaskList<T>,
  newestFirst: boolean,
  count = Infinity,
  size: number = limits.listPage,
): Pages<T> {
  let cursor: string | undefined;
  for (let left = count; left > 0; left -= size) {
    const limit = Math.min(left, size);
    const page = await list({ limit, cursor, reverseSort: newestFirst });
    yield page;
    const last = page.at(-1);
    if (last === undefined || page.length < limit) return;
    cursor = cursorAfter(last);
  }
}

/** The same as `formatTaskCursor`, whose time parser would slow down the start of `ps`. */
export function cursorAfter({ createdAt, id }: Position): string {
  return `${Date.parse(createdAt)}-${id}`;
}
