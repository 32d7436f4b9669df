// Searching the logs of many tasks, for `logs --grep` and for agents.

import type { Client } from "../../client/client.ts";
import type { SearchOptions } from "../../client/files/search-log.ts";
import { isAboutMember, leavesOf, placeOf } from "../../client/follow/members.ts";
import { bytesText } from "../../core/bytes.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { LogGap, LogMatch } from "../../core/log/search.ts";
import { itemCodes } from "../../core/pack/pack.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Filter } from "../flags/filter.ts";
import { shortId } from "../present/short-id.ts";
import { selectedPages } from "../ps/task-pages.ts";

type Found = { readonly task: TaskView } & (
  | LogMatch
  | { readonly kind: "problem"; readonly text: string }
);

/** The task itself, or the members of a group at any depth. */
export async function* tasksIn(
  client: Client,
  root: TaskView,
  { states, nodes, step }: Filter & { readonly step?: string | undefined } = {},
): AsyncGenerator<TaskView> {
  if (!root.group) return yield* withKeptPacks(client, root);
  // The node would apply these filters to nested groups too, and hide their members.
  for await (const { task } of leavesOf(client, root, { filter: { step } })) {
    if (states?.includes(task.state) === false) continue;
    for await (const one of withKeptPacks(client, task))
      if (nodes?.includes(one.node ?? "") !== false) yield one;
  }
}

/** Adds the packs that ran a pack's kept items. A match may be in any item, so it has no index. */
async function* withKeptPacks(client: Client, task: TaskView): AsyncGenerator<TaskView> {
  if (task.pack?.items.includes(itemCodes.kept))
    yield* withKeptPacks(client, await client.task(task.retryOf ?? ""));
  yield task.pack ? { ...task, index: null } : task;
}

/** Oldest first. A member counts if it matches, or if its group does. */
export async function* tasksMatching(
  client: Client,
  { limit, ...filter }: Filter,
): AsyncGenerator<TaskView> {
  // As in `ps`, a limit counts a group once.
  const query = { ...filter, members: limit === undefined || undefined };
  const seen = new Set<string>();
  for await (const page of selectedPages((next) => client.tasks({ ...query, ...next }), limit)) {
    for (const listed of page) {
      try {
        for await (const task of tasksIn(client, listed, filter)) {
          if (!seen.has(task.id)) yield task;
          if (task.parent !== null) seen.add(task.id);
        }
      } catch (error) {
        undefinedIf("TASK_UNKNOWN")(error);
        // The group was removed after the listing. Its search reports that.
        yield listed;
      }
    }
  }
}

/** Keeps the order of `tasks`, and starts the next few searches ahead. */
export async function* searchLogs(
  client: Client,
  tasks: AsyncIterable<TaskView>,
  text: string,
  options: SearchOptions,
): AsyncGenerator<Found> {
  const left = new AbortController();
  const ahead: AsyncIterable<Found>[] = [];
  try {
    for await (const task of tasks) {
      options.signal?.throwIfAborted();
      if (!task.group && task.startedAt === null && task.attempts.length === 0) continue;
      const signal = AbortSignal.any([left.signal, options.signal ?? []].flat());
      ahead.push(started(searchTask(client, task, text, { ...options, signal })));
      if (ahead.length === limits.logSearchesAheadMax) yield* ahead.shift() ?? [];
    }
    for (const search of ahead) yield* search;
  } finally {
    left.abort();
  }
}

function started<T>(source: AsyncGenerator<T>): AsyncIterable<T> {
  const first = source.next();
  // The reader gets the error when its turn comes.
  first.catch(() => undefined);
  return (async function* () {
    const { done, value } = await first;
    if (!done) yield value;
    yield* source;
  })();
}

async function* searchTask(
  client: Client,
  task: TaskView,
  text: string,
  options: SearchOptions,
): AsyncGenerator<Found> {
  const problem = (what: string, why: string) =>
    ({ task, kind: "problem", text: `could not search ${what}${label(task)}: ${why}` }) as const;
  try {
    for await (const found of client.searchLog(task.id, text, options)) {
      yield found.kind === "match" ? { ...found, task } : problem("all of ", gapText(found));
    }
  } catch (error) {
    const hasBrokenOff = error instanceof BlanketError && error.code === "DOWNLOAD_FAILED";
    if (!hasBrokenOff && !isAboutMember(error)) throw error;
    yield problem("", (error as Error).message);
  }
}

export function gapText({ sizeBytes, stream, isTailOnly }: LogGap): string {
  const why = isTailOnly
    ? "no reachable node has the whole log"
    : "the log exceeded its size limit";
  return `${bytesText(sizeBytes)} of ${stream} are missing, because ${why}.`;
}

/** Such as `0e4f61d2 align/3:stderr:12:no such file`. */
export function matchText({ task, stream, line, text, isExcerpt }: Found & LogMatch): string {
  return `${label(task)}:${stream}:${line}:${text}${isExcerpt ? " [cut from a longer line]" : ""}`;
}

function label(task: TaskView): string {
  return `${shortId(task.id)} ${placeOf(task).join("/")}`.trimEnd();
}
