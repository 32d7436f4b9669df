import type { Client } from "../../client/client.ts";
import type { TaskQuery } from "../../client/task-query.ts";
import { undefinedIf } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { hasFailed, isFinal, taskStates, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { rowName } from "../ps/ps-table.ts";
import { withMemberNodes } from "../ps/ps.ts";
import type { Page, Row, Scope } from "./state.ts";

export type TaskSource = Pick<Client, "tasks" | "countTasks" | "task">;

/** Loads the rows of a task list. Its cost depends on `page.limit`, not on the number of tasks. */
export type TaskLoader = (page: Page, query: TaskQuery) => Promise<readonly Row[]>;

interface Section {
  readonly word: string;
  readonly states: readonly TaskState[];
  /** Ended tasks are listed newest first, and the others oldest first. */
  readonly isEnded?: true;
}

export const failedStates = taskStates.filter(hasFailed);

const active: readonly Section[] = [
  { word: "running", states: ["RUNNING", "CLAIMED"] },
  { word: "held", states: ["HELD"] },
  { word: "waiting", states: ["WAITING"] },
  { word: "paused, scheduled or blocked", states: ["PAUSED", "SCHEDULED", "BLOCKED"] },
];
const ended: Section = { word: "ended", states: taskStates.filter(isFinal), isEnded: true };

const sectionsByScope: Readonly<Record<Scope, readonly Section[]>> = {
  all: [...active, ended],
  active,
  failed: [{ word: "failed", states: failedStates, isEnded: true }],
  ended: [ended],
};

/**
 * A search reads every ended task from the node's disk. Between two full searches, only the tasks
 * that ended since the last refresh are read. The overlap allows for clocks and replication.
 */
const fullSearchEveryMs = 60_000;
const searchOverlapMs = 5_000;

interface Search {
  readonly key: string;
  readonly fullAt: number;
  readonly at: number;
  readonly tasks: readonly TaskView[];
}

export function createTaskLoader(source: TaskSource, now: () => number): TaskLoader {
  let last: Search | undefined;

  async function searchEnded(query: TaskQuery): Promise<readonly TaskView[]> {
    const [key, at] = [JSON.stringify(query), now()];
    const known = last?.key === key && at - last.fullAt < fullSearchEveryMs ? last : undefined;
    const finishedAfter = known && new Date(known.at - searchOverlapMs).toISOString();
    const found = await source.tasks({ ...query, finishedAfter });
    const tasks = distinct([...(known?.tasks ?? []), ...found])
      .toSorted((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt))
      .slice(0, query.limit);
    last = { key, fullAt: known?.fullAt ?? at, at, tasks };
    return tasks;
  }

  async function loadSection({ limit, filter }: Page, base: TaskQuery, section: Section) {
    const query = { ...base, states: section.states, search: filter || undefined };
    const list = filter !== "" && section.isEnded ? searchEnded : source.tasks;
    const tasks = await list({ ...query, limit, reverseSort: section.isEnded });
    if (tasks.length < limit) return { tasks, hidden: 0 };
    return { tasks, hidden: filter ? undefined : (await source.countTasks(query)) - tasks.length };
  }

  return async (page, base) => {
    const sections = sectionsByScope[page.scope];
    const found = await Promise.all(sections.map((section) => loadSection(page, base, section)));
    // A task that ends between two requests is in two sections, and the later one is right.
    const loaded = found.flatMap(({ tasks }) => tasks);
    const inScope = { ...base, states: sections.flatMap(({ states }) => states) };
    const listed = [...loaded, ...(await shownMatches(source, page, inScope, loaded))];
    const kept = await selectedTask(source, page, listed);
    const tasks = await withMemberNodes(source, distinct([...listed, ...kept]));
    const sectionOf = ({ state }: TaskView) =>
      sections.find(({ states }) => states.includes(state)) ?? sections.at(-1);
    return sections.flatMap((section, index): readonly Row[] => {
      const rows = tasks.filter((task) => sectionOf(task) === section).map(taskRow);
      const { hidden, tasks: own = [] } = found[index] ?? {};
      const extra = kept.filter(({ state }) => own.length > 0 && section.states.includes(state));
      const count = hidden === undefined ? undefined : hidden - extra.length;
      if (count !== undefined && count <= 0) return rows;
      return [...rows, { kind: "more", key: `more ${section.word}`, word: section.word, count }];
    });
  };
}

export function taskRow(task: TaskView): Row {
  return { kind: "task", key: task.id, task };
}

function distinct(tasks: readonly TaskView[]): readonly TaskView[] {
  return [...new Map(tasks.map((task) => [task.id, task])).values()];
}

/** The node does not search a name as it is shown, such as `B (100)`, so such rows stay listed. */
async function shownMatches(
  source: TaskSource,
  { filter, content }: Page,
  query: TaskQuery,
  loaded: readonly TaskView[],
): Promise<readonly TaskView[]> {
  if (filter === "") return [];
  const known = new Set(loaded.map(({ id }) => id));
  const matches = (task: TaskView) => rowName(task).toLowerCase().includes(filter.toLowerCase());
  const ids = (content?.rows ?? [])
    .flatMap((row) =>
      row.kind === "task" && !known.has(row.key) && matches(row.task) ? row.key : [],
    )
    .slice(0, limits.usageTasksMax);
  return ids.length === 0 ? [] : source.tasks({ ...query, ids, limit: ids.length });
}

/** The task that the user chose stays in the list for as long as it exists. */
async function selectedTask(
  source: TaskSource,
  { selected, isChosen }: Page,
  listed: readonly TaskView[],
): Promise<readonly TaskView[]> {
  if (!isChosen || !selected || selected.startsWith("more ")) return [];
  if (listed.some(({ id }) => id === selected)) return [];
  const task = await source.task(selected).catch(undefinedIf("TASK_UNKNOWN", "TASK_GONE"));
  return task ? [task] : [];
}
