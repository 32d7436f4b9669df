import type { Client } from "../../client/client.ts";
import { cursorAfter } from "../../client/follow/task-pages.ts";
import { waitForAny } from "../../client/follow/wait-for-any.ts";
import { undefinedIf } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { hasFailed, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { readStates } from "../flags/read-flag.ts";
import { explainWait } from "../groups/explain.ts";
import { itemViews } from "../groups/failures.ts";
import { renderWhy } from "../present/why.ts";
import { forAgent } from "./advice.ts";
import { sortedMembers } from "./sweep-results.ts";
import {
  choose,
  compact,
  firstLines,
  inputOf,
  itemIndex,
  itemsIn,
  refuse,
  summaryOf,
  taskId,
  text,
  texts,
  type Tool,
  whole,
} from "./tool.ts";

const failedItemsMax = 5;

/** The summary of a pack names its first failed items. */
async function describe(client: Client, task: TaskView): Promise<object> {
  if (task.private || !task.pack || task.state === "SUCCESS" || task.startedAt === null)
    return summaryOf(task);
  const firstFailedItems = (await itemViews(client, task))
    ?.filter(({ state }) => hasFailed(state))
    .slice(0, failedItemsMax)
    .map(({ index, item, reason }) => ({ index, item, reason }));
  return { ...summaryOf(task), firstFailedItems };
}

/** The cursor is a position in the pack, so it stays valid while states change. */
function itemLines(
  items: readonly TaskView[],
  states: readonly TaskState[] | undefined,
  limit: number,
  cursor = "0",
) {
  if (!/^\d+$/.test(cursor)) refuse(`the cursor ${cursor} is from another list; leave it out.`);
  const rest = [...items.entries()].slice(Number(cursor));
  const chosen = rest.filter(([, { state }]) => states?.includes(state) !== false);
  const lines = chosen.map(([, item]) => compact(summaryOf(item)));
  return firstLines(lines, (shown) => `pass the cursor ${chosen[shown]?.[0]}`, limit);
}

interface ListInput {
  readonly states?: readonly string[];
  readonly group?: string;
  readonly sort?: string;
  readonly limit?: number;
  readonly cursor?: string;
}

export const list: Tool<ListInput> = {
  name: "list",
  description: "List tasks, newest first. An array or a workflow run is one task, called a group.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf({
    states: texts("States such as RUNNING, or failed, queued, active or ended."),
    types: texts("Task types."),
    search: text("Text in the name, labels, command or variables."),
    since: text("Only tasks that ended, or else were submitted, since this RFC 3339 time."),
    mine: { type: "boolean", description: "Only your own tasks." },
    group: text("List the members of the group, or the items of the pack, with this id."),
    sort: text(
      "With group: sort by this result, and add the parameters. loss is lowest first, and score:desc highest first.",
    ),
    limit: whole("Default: 20.", 100),
    cursor: text("Continues a list that was cut."),
  }),
  async run({ client }, { states: words, group, sort, limit = 20, cursor, ...filter }) {
    const states = words?.length ? readStates("states", words) : undefined;
    if (sort !== undefined) {
      const [other] = cursor === undefined ? Object.keys(filter) : ["cursor"];
      if (other) refuse(`only states can select the members to sort; leave out ${other}.`);
      if (group === undefined) refuse("sort orders the members of a sweep; pass its id as group.");
      return sortedMembers(client, { group, sort, states, limit });
    }
    const parent = group === undefined ? undefined : await client.task(group);
    if (parent?.pack) {
      const [other] = Object.keys(filter);
      if (other) refuse(`only states can select the items of a pack; leave out ${other}.`);
      return itemLines(await itemsIn(client, parent), states, limit, cursor);
    }
    const tasks = await client.tasks({
      ...filter,
      cursor,
      states,
      parent: group,
      limit: limit + 1,
      reverseSort: true,
    });
    const cursors = tasks.map(cursorAfter);
    const lines = (await Promise.all(tasks.map((task) => describe(client, task)))).map(compact);
    return firstLines(lines, (shown) => `pass the cursor ${cursors[shown - 1]}`, limit);
  },
};

interface ShowInput {
  readonly id: string;
  readonly others?: readonly string[];
  readonly index?: string;
  readonly wait?: number;
}

export const show: Tool<ShowInput> = {
  name: "show",
  description: "Show a task: its state, exit code, variables, result and attempts.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf(
    {
      id: taskId,
      index: itemIndex,
      wait: whole("First wait up to this many seconds for it to end.", limits.toolWaitSecondsMax),
      others: texts("More ids. Shows whichever of all these tasks ends first."),
    },
    "id",
  ),
  async run({ client, signal }, { id, others, index, wait = 0 }) {
    const waiting = { timeoutMs: wait * 1_000, signal };
    if (others !== undefined) {
      if (index !== undefined) refuse("index selects an item of one pack; leave out others.");
      const first = await waitForAny(client, [id, ...others], waiting).catch(
        undefinedIf("WAIT_TIMEOUT"),
      );
      return first ? details(client, first) : "[none of these tasks has ended; wait again]";
    }
    const ended = wait > 0 && (await client.wait(id, waiting).catch(undefinedIf("WAIT_TIMEOUT")));
    const { task } = await choose(client, ended || (await client.task(id)), index);
    return details(client, task);
  },
};

async function details(client: Client, task: TaskView): Promise<string> {
  if (task.private) return compact({ ...summaryOf(task), resources: task.resources });
  // The fields that can be long come last, where a cut takes them first.
  const { defaultEnv, attempts, files, reason: _inSummary, ...rest } = task;
  return compact({ ...(await describe(client, task)), ...rest, defaultEnv, attempts, files });
}

export const why: Tool<{ id: string }> = {
  name: "why",
  description: "Explain why a task is not running, for each node.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf({ id: taskId }, "id"),
  async run({ client }, { id }) {
    const found = await client.why(id);
    const screen = { columns: undefined, colour: false, now: Date.now() };
    const needsOthers = found.task.group || found.task.state === "BLOCKED";
    return forAgent(
      needsOthers ? await explainWait(client, found, screen) : renderWhy(found, screen),
    );
  },
};

export const cancel: Tool<{ id: string }> = {
  name: "cancel",
  description: "Cancel a task, or a whole group or pack, and stop its processes.",
  annotations: { readOnlyHint: false },
  inputSchema: inputOf({ id: taskId }, "id"),
  async run({ client }, { id }) {
    const task = await client.cancelTask(id);
    if (task.state !== "HELD") return compact(summaryOf(task));
    const warning = "Its node is unreachable, so its command may still be running.";
    return compact({ ...summaryOf(task), warning });
  },
};
