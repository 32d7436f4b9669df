import type { Client } from "../../client/client.ts";
import { pagesOf } from "../../client/follow/task-pages.ts";
import type { TaskQuery } from "../../client/task-query.ts";
import { undefinedIf } from "../../core/errors.ts";
import { shellWord } from "../../core/shell-word.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted, firstNames } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { filterNames, readFilter } from "../flags/filter.ts";
import type { filterFlags, GivenFlags } from "../flags/flag-table.ts";
import { shortId } from "../present/short-id.ts";

type Source = Pick<Client, "task" | "tasks">;
type Filters = GivenFlags<typeof filterFlags>;

const namedMax = 8;

/**
 * Names the tasks that stay skipped although what they waited for has been retried, with the
 * command that runs them. `filters` are those of `retry all`.
 */
export async function skippedBehind(
  source: Source,
  retried: readonly TaskView[],
  filters?: Filters,
): Promise<string | undefined> {
  const skipped = retried.length > 0 ? await skippedTasks(source, {}) : [];
  if (skipped.length === 0) return undefined;
  const failed = await originalsOf(source, retried);
  // Oldest first, so a task comes after those that it waits for.
  const behind: TaskView[] = [];
  for (const task of skipped) {
    if (!task.after.some(({ id, on, ended }) => on !== "failure" && !ended && failed.has(id)))
      continue;
    behind.push(task);
    failed.add(task.id);
  }
  if (behind.length === 0) return undefined;
  const words =
    filters && (await selectsExactly(source, filters, behind))
      ? ["all", "-s", "SKIPPED", ...filterWords(filters)]
      : behind.map(({ id }) => shortId(id));
  const names = behind.map(({ id, name }) => name ?? shortId(id));
  const [stay, them] = behind.length === 1 ? ["stays", "it"] : ["stay", "them"];
  return harmless(
    `${counted(behind.length, "task")} ${stay} skipped after the failure (${firstNames(names, namedMax)}); to run ${them}: blanket retry ${words.map(shellWord).join(" ")}`,
  );
}

async function skippedTasks(source: Source, query: TaskQuery): Promise<readonly TaskView[]> {
  const pages = pagesOf((page) => source.tasks({ ...query, ...page, states: ["SKIPPED"] }), false);
  const tasks: TaskView[] = [];
  for await (const page of pages) tasks.push(...page.filter(({ retriedBy }) => !retriedBy));
  return tasks;
}

/** A dependent may name any earlier copy of a task. A group keeps its id. */
async function originalsOf(source: Source, retried: readonly TaskView[]): Promise<Set<string>> {
  const ids = new Set(retried.flatMap(({ retryOf }) => retryOf ?? []));
  for (const id of ids) {
    const original = await source.task(id).catch(undefinedIf("TASK_UNKNOWN"));
    if (original?.retryOf) ids.add(original.retryOf);
  }
  return new Set([...ids, ...retried.map(({ id }) => id)]);
}

async function selectsExactly(source: Source, filters: Filters, tasks: readonly TaskView[]) {
  const { limit, ...query } = readFilter(filters);
  const selected = limit === undefined ? await skippedTasks(source, query) : [];
  return selected.length === tasks.length && selected.every(({ id }, at) => id === tasks[at]?.id);
}

function filterWords(filters: Filters): readonly string[] {
  return Object.entries(filters).flatMap(([name, given]) => {
    if (name === "states" || !filterNames.includes(name) || !given) return [];
    return given === true ? `--${name}` : [given].flat().flatMap((value) => [`--${name}`, value]);
  });
}
