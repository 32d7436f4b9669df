import type { Client } from "../../client/client.ts";
import type { Pages, TaskList } from "../../client/follow/task-pages.ts";
import type { TaskQuery } from "../../client/task-query.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { isFinal, taskStates } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { escaped, escapedKeepingColour } from "../../present/escape.ts";
import { readFilter, type Filter } from "../flags/filter.ts";
import type { GivenFlags, psFlags } from "../flags/flag-table.ts";
import { readOutputForm, screenFor } from "../flags/output-form.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import type { Screen } from "../present/table.ts";
import { renderTemplate } from "../present/template.ts";
import { renderPsTable } from "./ps-table.ts";
import { asIdLines, asJsonArray, newestTasks, oldestFirst, selectedPages } from "./task-pages.ts";

export interface ResultOrder {
  readonly name: string;
  readonly isDescending: boolean;
}

export interface PsOptions {
  /** A result of the members of a group, or else the size. */
  readonly sort?: ResultOrder;
  readonly filter: Filter;
  /** Include tasks that ended more than an hour ago. */
  readonly all: boolean;
  /** The user looks for certain tasks, so the table leaves out none of them. */
  readonly isSearch?: boolean;
  readonly form:
    | { readonly kind: "table"; readonly output: "wide" | "plain" | undefined }
    | { readonly kind: "ids" }
    | { readonly kind: "json" }
    | { readonly kind: "template"; readonly template: string };
}

type PsSource = Pick<Client, "tasks" | "nodes">;

/** By default, ended tasks are listed for this long. */
const recentMs = 3_600_000;

const openStates = taskStates.filter((state) => !isFinal(state));

/** @throws COMMAND_INVALID */
export function readPsOptions(given: GivenFlags<typeof psFlags>): PsOptions {
  const { json = false, quiet = false, all = false, template, output } = given;
  if ([json, quiet, template !== undefined, output !== undefined].filter(Boolean).length > 1) {
    throw new BlanketError(
      "COMMAND_INVALID",
      "use only one of --json, --quiet, --output and --template.",
    );
  }
  const filter = readFilter(given);
  // Types and tags only narrow the default view. Scripts that pass its ids to `rm` rely on that.
  const { states, name, schedule, label, search, nodes, since, until } = filter;
  const isSearch = [states, name, schedule, label, search, nodes, since, until].some(Boolean);
  return { filter, all: all || isSearch, isSearch, form: formOf(given), ...readSort(given) };
}

function readSort({ sort, group }: GivenFlags<typeof psFlags>): Pick<PsOptions, "sort"> {
  if (sort === undefined) return {};
  if (group === undefined) {
    if (/^size(?::desc)?$/.test(sort)) return { sort: { name: "size", isDescending: true } };
    throw invalidFlag("--sort", sort, "pass size, or add --group to sort its members by a result");
  }
  const [, name, direction] = /^(\w+)(?::(asc|desc))?$/.exec(sort) ?? [];
  if (name === undefined)
    throw invalidFlag("--sort", sort, "name one result, as in loss or accuracy:desc");
  return { sort: { name, isDescending: direction === "desc" } };
}

function formOf(given: GivenFlags<typeof psFlags>): PsOptions["form"] {
  const { json, quiet, template } = given;
  if (template !== undefined) return { kind: "template", template };
  const output = readOutputForm(given);
  if (json === true || output === "json") return { kind: "json" };
  if (quiet === true || output === "name") return { kind: "ids" };
  return { kind: "table", output };
}

/** Yields the output of `blanket ps` in parts, oldest task first, escaped for the screen. */
export async function* ps(
  source: PsSource,
  options: PsOptions,
  screen: Screen & { readonly now: number },
): AsyncGenerator<string> {
  const { form } = options;
  const { isTerminal = false } = screen;
  if (form.kind !== "table") {
    const pages = selectedPages(listOf(source, options, screen.now), options.filter.limit);
    return yield* forScripts(pages, form, isTerminal);
  }
  const [found, nodes] = await Promise.all([
    tableTasks(source, options, screen.now, isTerminal && form.output === undefined),
    source.nodes(),
  ]);
  const tableScreen = screenFor(screen, form.output);
  // Scripts split piped rows at spaces, which `3 nodes` would break.
  const tasks = tableScreen.columns === undefined ? found : await withMemberNodes(source, found);
  const table = renderPsTable(tasks, nodes, options, tableScreen);
  yield isTerminal ? escapedKeepingColour(table) : table;
}

/** For display: sets the `node` of each running group to the nodes that run its members. */
export async function withMemberNodes(
  source: Pick<PsSource, "tasks">,
  tasks: readonly TaskView[],
): Promise<readonly TaskView[]> {
  if (!tasks.some(({ group }) => group && group.running > 0)) return tasks;
  const query = { members: true, states: ["RUNNING"], reverseSort: true } as const;
  const running = await source.tasks({ ...query, limit: limits.listPage });
  const members = Map.groupBy(running, ({ parent }) => parent);
  const nodesOf = ({ id, group, node }: TaskView): readonly string[] =>
    group ? (members.get(id) ?? []).flatMap(nodesOf) : node === null ? [] : [node];
  return tasks.map((task) => {
    const names = [...new Set(nodesOf(task))];
    return { ...task, node: names.length > 1 ? `${names.length} nodes` : (names[0] ?? null) };
  });
}

/** Yields ids, JSON or the lines of a template. */
export async function* forScripts(
  pages: Pages,
  form: Exclude<PsOptions["form"], { kind: "table" }>,
  isTerminal: boolean,
): AsyncGenerator<string> {
  switch (form.kind) {
    case "ids":
      return yield* asIdLines(pages);
    case "json":
      for await (const part of asJsonArray(pages)) yield isTerminal ? escaped(part) : part;
      return;
    case "template":
      for await (const page of pages) yield renderTemplate(form.template, page, isTerminal);
  }
}

/** Returns one task more than the table shows, so that it can tell whether it is cut. */
export function tableTasks(
  source: PsSource,
  options: PsOptions,
  now: number,
  mayFold = true,
): Promise<readonly TaskView[]> {
  const { limit = limits.listDefault } = options.filter;
  const list = (from: PsSource) => newestTasks(listOf(from, options, now), limit + 1);
  if (!mayFold || options.isSearch) return list(source);
  const folding = {
    ...source,
    tasks: (query: TaskQuery) => source.tasks({ ...query, folded: true }),
  };
  return list(folding);
}

function listOf(source: PsSource, { filter, all }: PsOptions, now: number): TaskList {
  if (all) return (page) => source.tasks({ ...filter, ...page });
  const finishedAfter = String(Math.floor((now - recentMs) / 1_000));
  return async (page) => {
    const [open, ended] = await Promise.all([
      source.tasks({ ...filter, ...page, states: openStates }),
      source.tasks({ ...filter, ...page, finishedAfter }),
    ]);
    // A task that ends between the two requests appears in both responses.
    const byId = new Map([...open, ...ended].map((task) => [task.id, task]));
    const tasks = [...byId.values()].toSorted(oldestFirst);
    return (page.reverseSort === true ? tasks.toReversed() : tasks).slice(0, page.limit);
  };
}
