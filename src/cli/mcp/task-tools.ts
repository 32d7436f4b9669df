import { cursorAfter } from "../../client/follow/task-pages.ts";
import { undefinedIf } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { readStates } from "../flags/read-flag.ts";
import { explainWait } from "../groups/explain.ts";
import { renderWhy } from "../present/why.ts";
import {
  compact,
  firstLines,
  inputOf,
  summaryOf,
  taskId,
  text,
  texts,
  type Tool,
  whole,
} from "./tool.ts";

export const list: Tool<{ states?: readonly string[]; group?: string; limit?: number }> = {
  name: "list",
  description: "List tasks, newest first. An array or a workflow run is one task, called a group.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf({
    states: texts("States such as RUNNING, or failed, queued, active or ended."),
    types: texts("Task types."),
    search: text("Text in the name, labels, command or variables."),
    since: text("Only tasks that ended, or else were submitted, since this RFC 3339 time."),
    mine: { type: "boolean", description: "Only your own tasks." },
    group: text("List the members of the group with this id."),
    limit: whole("Default: 20.", 100),
    cursor: text("Continues a list that was cut."),
  }),
  async run({ client }, { states, group, limit = 20, ...filter }) {
    const tasks = await client.tasks({
      ...filter,
      states: states?.length ? readStates("states", states) : undefined,
      parent: group,
      limit: limit + 1,
      reverseSort: true,
    });
    const cursors = tasks.map(cursorAfter);
    const lines = tasks.map(summaryOf).map(compact);
    return firstLines(lines, (shown) => `pass the cursor ${cursors[shown - 1]}`, limit);
  },
};

export const show: Tool<{ id: string; wait?: number }> = {
  name: "show",
  description: "Show a task: its state, exit code, variables, result and attempts.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf(
    {
      id: taskId,
      wait: whole("First wait up to this many seconds for it to end.", limits.toolWaitSecondsMax),
    },
    "id",
  ),
  async run({ client, signal }, { id, wait = 0 }) {
    const waiting = { timeoutMs: wait * 1_000, signal };
    const ended = wait > 0 && (await client.wait(id, waiting).catch(undefinedIf("WAIT_TIMEOUT")));
    const task = ended || (await client.task(id));
    // The fields that can be long come last, where a cut takes them first.
    const { defaultEnv, attempts, files, ...rest } = task;
    return compact({ ...summaryOf(task), ...rest, defaultEnv, attempts, files });
  },
};

export const why: Tool<{ id: string }> = {
  name: "why",
  description: "Explain why a task is not running, for each node.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf({ id: taskId }, "id"),
  async run({ client }, { id }) {
    const found = await client.why(id);
    const screen = { columns: undefined, colour: false, now: Date.now() };
    const needsOthers = found.task.group || found.task.state === "BLOCKED";
    return needsOthers ? explainWait(client, found, screen) : renderWhy(found, screen);
  },
};

export const cancel: Tool<{ id: string }> = {
  name: "cancel",
  description: "Cancel a task or a whole group, and stop its processes.",
  annotations: { readOnlyHint: false },
  inputSchema: inputOf({ id: taskId }, "id"),
  async run({ client }, { id }) {
    const task = await client.cancelTask(id);
    if (task.state !== "HELD") return compact(summaryOf(task));
    const warning = "Its node is unreachable, so its command may still be running.";
    return compact({ ...summaryOf(task), warning });
  },
};
