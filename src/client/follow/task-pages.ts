import { limits } from "../../core/limits.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { TaskQuery } from "../task-query.ts";

/** Fetches one page of a list of tasks. A short page is the last. */
export type TaskList = (
  page: Pick<TaskQuery, "cursor" | "reverseSort"> & { readonly limit: number },
) => Promise<readonly TaskView[]>;

export type Pages = AsyncGenerator<readonly TaskView[]>;

/** Yields at least one page. Uses a cursor, because an offset skips tasks if others leave. */
export async function* pagesOf(
  list: TaskList,
  newestFirst: boolean,
  count = Infinity,
  size: number = limits.listPage,
): Pages {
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
export function cursorAfter({ createdAt, id }: TaskView): string {
  return `${Date.parse(createdAt)}-${id}`;
}
