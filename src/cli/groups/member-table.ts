import type { Client } from "../../client/client.ts";
import type { ItemSource } from "../../client/files/items-table.ts";
import { membersOf, type MemberSource } from "../../client/follow/members.ts";
import { limits } from "../../core/limits.ts";
import { mixedStates } from "../../core/pack/item-view.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { countText } from "../../present/count.ts";
import { escapedKeepingColour } from "../../present/escape.ts";
import { ranFor } from "../../present/times.ts";
import { screenFor } from "../flags/output-form.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { colourOf } from "../present/colour.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId, shortIds } from "../present/short-id.ts";
import { renderRows, type Cell, type ListScreen } from "../present/table.ts";
import { taskDetail } from "../present/task-detail.ts";
import { fit } from "../present/width.ts";
import { forScripts, type PsOptions } from "../ps/ps.ts";
import { refuseOtherForms } from "../ps/watch-ps.ts";
import type { Terminal } from "../watch/terminal-page.ts";
import { watch, type View } from "../watch/watch.ts";
import { itemViews } from "./failures.ts";
import {
  assertSorted,
  bestMembers,
  columnWidth,
  fitColumns,
  type ParameterNames,
  readParameterNames,
  valueColumns,
} from "./member-results.ts";

type TableSource = MemberSource & ItemSource & Pick<Client, "ranking">;

interface MemberTable {
  readonly group: TaskView;
  /** More than the table shows, if it is cut. */
  readonly members: readonly TaskView[];
  readonly parameters: ParameterNames;
}

/** An item gets at most this share of a terminal's width. */
const itemShare = 1 / 3;
/** Results leave room for a detail such as `exit 137`. */
const detailColumnsMin = 10;

/** @throws COMMAND_INVALID if the task is not a group */
async function readGroup(source: MemberSource, id: string): Promise<TaskView> {
  const task = await source.task(id);
  if (task.group) return task;
  const advice = task.parent
    ? `that task is a member of the group ${shortId(task.parent)}, so pass that id`
    : "that task is not an array or a workflow run; see it with `blanket show`";
  throw invalidFlag("--group", id, advice);
}

/** Yields the output of `blanket ps --group` in parts. */
export async function* psGroup(
  source: TableSource,
  id: string,
  options: PsOptions,
  screen: ListScreen,
): AsyncGenerator<string> {
  const { form, filter } = options;
  if (form.kind !== "table") {
    const pages = memberPages(source, await readGroup(source, id), options, filter.limit);
    return yield* forScripts(pages, form, screen.isTerminal === true);
  }
  const table = await readMemberTable(source, id, options);
  const text = renderMemberTable(table, options, screenFor(screen, form.output));
  yield screen.isTerminal === true ? escapedKeepingColour(text) : text;
}

/** Keeps the table of members updated until `signal` aborts. */
export function watchGroup(
  client: Client,
  id: string,
  options: PsOptions,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<void> {
  refuseOtherForms(options);
  const view: View<MemberTable> = {
    look: () => readMemberTable(client, id, options, true),
    lines(table, { rows, ...screen }) {
      const lines = renderMemberTable(table, options, screen).trimEnd().split("\n");
      // Keep the first members, and the group's state.
      return lines.length <= rows ? lines : [...lines.slice(0, rows - 1), ...lines.slice(-1)];
    },
  };
  return watch(client, view, terminal, signal);
}

export async function readMemberTable(
  source: TableSource,
  id: string,
  options: PsOptions,
  isWatched = false,
): Promise<MemberTable> {
  const group = await readGroup(source, id);
  const { limit = limits.listDefault } = options.filter;
  const members = await firstRows(source, group, options, limit + 1, isWatched);
  const parameters = await readParameterNames(source, group.id, members.slice(0, limit));
  return { group, members, parameters };
}

/** The selected members, with the items of each pack in its place. */
async function* rowsOf(
  source: MemberSource,
  group: TaskView,
  { filter }: PsOptions,
): AsyncGenerator<TaskView> {
  const { states } = filter;
  const mayHavePacks = group.group?.pack !== undefined || group.group?.kind === "workflow";
  const wider = mayHavePacks && states && { states: [...new Set([...states, ...mixedStates])] };
  for await (const member of membersOf(source, group, { filter: { ...filter, ...wider } })) {
    const rows = (await itemViews(source, member)) ?? [member];
    yield* rows.filter(({ state }) => !wider || states.includes(state));
  }
}

/** A table that is watched may be sorted by a result that has yet to come. */
async function firstRows(
  source: TableSource,
  group: TaskView,
  options: PsOptions,
  count: number,
  isWatched = false,
): Promise<readonly TaskView[]> {
  const { sort, filter } = options;
  if (sort !== undefined) {
    const best = await bestMembers(source, group, sort, { ...filter, limit: count });
    if (!isWatched) assertSorted(sort, best.resultNames);
    return best.members;
  }
  const first: TaskView[] = [];
  for await (const row of rowsOf(source, group, options)) {
    first.push(row);
    if (first.length === count) break;
  }
  return first;
}

async function* memberPages(
  source: TableSource,
  group: TaskView,
  options: PsOptions,
  count = Infinity,
): AsyncGenerator<readonly TaskView[]> {
  const { filter, sort } = options;
  if (sort) return yield await firstRows(source, group, options, count);
  let page: TaskView[] = [];
  let left = count;
  for await (const member of membersOf(source, group, { filter })) {
    page.push(member);
    left -= 1;
    if (left === 0) break;
    if (page.length < limits.listPage) continue;
    yield page;
    page = [];
  }
  yield page;
}

/** The members, then the group's own state. In a pipe, the item is the last column. */
function renderMemberTable(
  { group, members, parameters }: MemberTable,
  { filter: { limit = limits.listDefault }, sort }: PsOptions,
  screen: ListScreen,
): string {
  const shown = members.slice(0, limit);
  const cut =
    members.length > limit
      ? `showing the first ${countText(limit)} (use -l ${limit * 10} for more)\n`
      : "";
  const rows = shown.length === 0 ? "" : renderMembers(shown, parameters, sort?.name, screen);
  return `${rows}${cut}${taskSentence(group, screen.now)}\n`;
}

/** The heading, and then a cell for each member. */
type Column = readonly (Cell | string)[];

function fixedColumns(members: readonly TaskView[], { now, columns, isWide }: ListScreen) {
  const short = shortIds([...new Set(members.map(({ id }) => id))]);
  const hasSteps = members.some(({ step }) => step !== null);
  const hasItems = members.some(({ index }) => index !== null);
  const itemColumns = Math.floor((columns ?? Infinity) * itemShare);
  const column = (heading: string, cellOf: (task: TaskView) => Cell | string): Column => [
    heading,
    ...members.map(cellOf),
  ];
  return {
    place: [
      column("ID", ({ id }) => (isWide ? id : short(id))),
      ...(hasSteps ? [column("STEP", ({ step }) => step ?? "-")] : []),
      ...(hasItems ? [column("INDEX", ({ index }) => String(index ?? "-"))] : []),
    ],
    item: hasItems ? [column("ITEM", ({ item }) => fit(item ?? "-", itemColumns))] : [],
    run: [
      column("STATE", ({ state }) => ({ text: state, colour: colourOf(state) })),
      column("NODE", ({ node }) => node ?? "-"),
      column("RAN", (task) => ranFor(task, now)),
    ],
    detail: column("", (task) => taskDetail(task, now)),
  };
}

function widthOf(column: Column): number {
  return columnWidth(column.map((cell) => (typeof cell === "string" ? cell : cell.text)));
}

function renderMembers(
  members: readonly TaskView[],
  parameters: ParameterNames,
  sortedBy: string | undefined,
  screen: ListScreen,
): string {
  const { place, item, run, detail } = fixedColumns(members, screen);
  const values = valueColumns(members, parameters);
  function render(columns: readonly Column[]): string {
    const rows = detail.map((_cell, row) => columns.map((column) => column[row] ?? ""));
    return renderRows(rows, screen);
  }
  if (screen.columns === undefined)
    return render([...place, ...run, ...values.map(({ cells }) => cells), detail, ...item]);

  // The parameters of a member include its item.
  const needsItem = members.some(
    ({ index, step }) => index !== null && !parameters.get(step)?.length,
  );
  const left = needsItem ? [...place, ...item] : place;
  const used = [...left, ...run].reduce((sum, column) => sum + widthOf(column), 0);
  const room = screen.columns - used - Math.min(widthOf(detail), detailColumnsMin);
  const shown = fitColumns(values, room, sortedBy).map(({ cells }) => cells);
  const cut =
    shown.length < values.length
      ? `showing ${shown.length} of ${values.length} parameters and results (use -o wide for all)\n`
      : "";
  return render([...left, ...shown, ...run, detail]) + cut;
}
