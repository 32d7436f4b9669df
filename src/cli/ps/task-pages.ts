import { type TaskList, type Pages, pagesOf } from "../../client/follow/task-pages.ts";
import { limits } from "../../core/limits.ts";
import type { TaskView } from "../../core/task/task-view.ts";

/** The newest `count` tasks, oldest first. */
export async function newestTasks(
  list: TaskList,
  count: number,
  size?: number,
): Promise<readonly TaskView[]> {
  const tasks: TaskView[] = [];
  for await (const page of pagesOf(list, true, count, size)) tasks.push(...page);
  return tasks.toReversed();
}

/**
 * Yields all tasks, or the newest `limit`, oldest first. Without a limit, at most two pages are in
 * memory. The newest page is fetched first and yielded last, so that the list ends even if its
 * reader adds tasks, as in `ps -q | xargs blanket retry`.
 */
export async function* selectedPages(list: TaskList, limit: number | undefined): Pages {
  const newest = await newestTasks(list, limit ?? limits.listPage);
  const [boundary] = newest;
  if (boundary !== undefined && limit === undefined && newest.length === limits.listPage) {
    for await (const page of pagesOf(list, false)) {
      const older = page.filter((task) => oldestFirst(task, boundary) < 0);
      yield older;
      if (older.length < page.length) break;
    }
  }
  yield newest;
}

export function oldestFirst(a: TaskView, b: TaskView): number {
  if (a.id === b.id) return 0;
  if (a.createdAt !== b.createdAt) return a.createdAt < b.createdAt ? -1 : 1;
  return a.id < b.id ? -1 : 1;
}

export async function* asIdLines(pages: Pages): AsyncGenerator<string> {
  for await (const page of pages) yield page.map(({ id }) => `${id}\n`).join("");
}

/** Yields the parts of one indented JSON array. */
export async function* asJsonArray(pages: Pages): AsyncGenerator<string> {
  let isEmpty = true;
  for await (const page of pages) {
    if (page.length === 0) continue;
    const items = JSON.stringify(page, undefined, 2).slice("[".length, -"\n]".length);
    yield `${isEmpty ? "[" : ","}${items}`;
    isEmpty = false;
  }
  yield isEmpty ? "[]\n" : "\n]\n";
}
