import type { Client } from "../../client/client.ts";
import { membersOf, type MemberSource } from "../../client/follow/members.ts";
import { limits } from "../../core/limits.ts";
import type { TaskState } from "../../core/task/state.ts";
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

interface MemberTable {
  readonly group: TaskView;
  /** More than the table shows, if it is cut. */
  readonly members: readonly TaskView[];
}

/** A pack in one of these states can have items in other states. */
const mixedStates: readonly TaskState[] = ["RUNNING", "ERROR", "STOPPED", "LOST"];

/** An item gets at most this share of a terminal's width. */
const itemShare = 1 / 3;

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
  source: MemberSource,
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
    look: () => readMemberTable(client, id, options),
    lines(table, { rows, ...screen }) {
      const lines = renderMemberTable(table, options, screen).trimEnd().split("\n");
      // Keep the first members, and the group's state.
      return lines.length <= rows ? lines : [...lines.slice(0, rows - 1), ...lines.slice(-1)];
    },
  };
  return watch(client, view, terminal, signal);
}

async function readMemberTable(
  source: MemberSource,
  id: string,
  options: PsOptions,
): Promise<MemberTable> {
  const group = await readGroup(source, id);
  const { limit = limits.listDefault, states } = options.filter;
  const mayHavePacks = group.group?.pack !== undefined || group.group?.kind === "workflow";
  const wider = mayHavePacks && states && { states: [...new Set([...states, ...mixedStates])] };
  const members: TaskView[] = [];
  for await (const member of membersOf(source, group, {
    filter: { ...options.filter, ...wider },
  })) {
    const rows = (await itemViews(source, member)) ?? [member];
    members.push(...rows.filter(({ state }) => !wider || states.includes(state)));
    if (members.length > limit) break;
  }
  return { group, members };
}

async function* memberPages(
  source: MemberSource,
  group: TaskView,
  { filter }: PsOptions,
  count = Infinity,
): AsyncGenerator<readonly TaskView[]> {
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
  { group, members }: MemberTable,
  { filter: { limit = limits.listDefault } }: PsOptions,
  screen: ListScreen,
): string {
  const shown = members.slice(0, limit);
  const cut =
    members.length > limit
      ? `showing the first ${countText(limit)} (use -l ${limit * 10} for more)\n`
      : "";
  const rows = shown.length === 0 ? "" : renderMembers(shown, screen);
  return `${rows}${cut}${taskSentence(group, screen.now)}\n`;
}

function renderMembers(members: readonly TaskView[], screen: ListScreen): string {
  const { now, columns, isWide = false } = screen;
  const short = shortIds([...new Set(members.map(({ id }) => id))]);
  const hasSteps = members.some(({ step }) => step !== null);
  const hasItems = members.some(({ index }) => index !== null);
  const itemColumns = Math.floor((columns ?? Infinity) * itemShare);
  function arrange<T>(id: T, step: T, index: T, item: T, rest: readonly T[]): readonly T[] {
    const place = [id, ...(hasSteps ? [step] : [])];
    if (!hasItems) return [...place, ...rest];
    return [...place, index, ...(columns === undefined ? [...rest, item] : [item, ...rest])];
  }
  const rows = members.map((task) =>
    arrange<Cell | string>(
      isWide ? task.id : short(task.id),
      task.step ?? "-",
      String(task.index ?? "-"),
      fit(task.item ?? "-", itemColumns),
      [
        { text: task.state, colour: colourOf(task.state) },
        task.node ?? "-",
        ranFor(task, now),
        taskDetail(task, now),
      ],
    ),
  );
  const headings = arrange("ID", "STEP", "INDEX", "ITEM", ["STATE", "NODE", "RAN", ""]);
  return renderRows([headings, ...rows], screen);
}
