// Searching the logs of many tasks, for `logs --grep` and for agents.

import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { readAhead } from "../../client/files/read-ahead.ts";
import type { SearchOptions } from "../../client/files/search-log.ts";
import {
  briefSource,
  isAboutMember,
  type Leaf,
  leavesOf,
  placeOf,
} from "../../client/follow/members.ts";
import { itemsOf, selectOutput } from "../../client/follow/pack-items.ts";
import { bytesText } from "../../core/bytes.ts";
import { undefinedIf } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { logStreams } from "../../core/log/live.ts";
import { logLossText } from "../../core/log/loss.ts";
import { type LogFinding, type LogGap, type LogMatch, searchLog } from "../../core/log/search.ts";
import type { ReadAnswer } from "../../core/peer/reads.ts";
import { type Briefly, isWhole } from "../../core/task/brief.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Filter } from "../flags/filter.ts";
import { shortId } from "../present/short-id.ts";
import { selectedPages } from "../ps/task-pages.ts";

type Found = { readonly task: Briefly } & (
  | LogMatch
  | { readonly kind: "problem"; readonly text: string }
);

/** A task, or an item of a pack. */
type Searched = Briefly & { readonly leaf?: Leaf<Briefly> };

/** With `attempt`, a pack is searched as a whole, which includes all attempts of its items. */
type Selection = Filter & Pick<SearchOptions, "attempt"> & { readonly step?: string | undefined };

/** The task itself, the members of a group at any depth, or the items of packs. */
export async function* tasksIn(
  client: Client,
  root: TaskView,
  { step, attempt, ...filter }: Selection = {},
): AsyncGenerator<Searched> {
  if (root.private) return yield root;
  if (root.pack && attempt !== undefined) return yield { ...root, index: null };
  if (root.pack) return yield* await partsOf(client, { task: root, path: [] }, filter);
  if (!root.group) return yield root;
  // The node would apply the other filters to nested groups too, and hide their members.
  for await (const leaf of leavesOf(briefSource(client), root, { filter: { step } }))
    for (const part of await partsOf(client, leaf, filter)) yield part;
}

async function partsOf(
  client: Client,
  leaf: Leaf<Briefly>,
  { states, nodes }: Filter,
): Promise<readonly Searched[]> {
  const { task: member } = leaf;
  if (member.state === "SUCCESS" && states?.includes("SUCCESS") === false) return [];
  const parts = member.pack ? await itemsOf(client, { ...leaf, task: member }) : [leaf];
  return parts.flatMap((part): Searched | readonly [] => {
    const { task } = part;
    if (nodes?.includes(task.node ?? "") === false) return [];
    // Its items are unknown, so they may be in any state, and a match in any of them.
    if (task.pack) return { ...task, index: null };
    return states?.includes(task.state) === false ? [] : { leaf: part, ...task };
  });
}

/** Oldest first. A member counts if it matches, or if its group does. */
export async function* tasksMatching(
  client: Client,
  { limit, ...filter }: Filter,
): AsyncGenerator<Searched> {
  // As in `ps`, a limit counts a group once.
  const query = { ...filter, members: limit === undefined || undefined };
  const seen = new Set<string>();
  for await (const page of selectedPages((next) => client.tasks({ ...query, ...next }), limit)) {
    for (const listed of page) {
      try {
        for await (const task of tasksIn(client, listed, filter)) {
          const key = `${task.id}/${task.index}`;
          if (!seen.has(key)) yield task;
          if (task.parent !== null) seen.add(key);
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
  tasks: AsyncIterable<Searched>,
  text: string,
  options: SearchOptions,
): AsyncGenerator<Found> {
  const left = new AbortController();
  const signal = AbortSignal.any([left.signal, options.signal ?? []].flat());
  const ahead: AsyncIterable<Found>[] = [];
  try {
    for await (const [task, [answer]] of withFindings(client, tasks, text, options)) {
      if (!hasLog(task) || answer?.events?.length === 0) continue;
      const findings = answer?.events ?? findingsIn(client, task, text, { ...options, signal });
      ahead.push(started(searchTask(task, findings)));
      if (ahead.length === limits.logSearchesAheadMax) yield* ahead.shift() ?? [];
    }
    for (const search of ahead) yield* search;
  } finally {
    left.abort();
  }
}

function hasLog(task: Briefly): boolean {
  if (!isWhole(task)) return true;
  return task.group !== null || task.startedAt !== null || task.attempts.length > 0;
}

function withFindings(
  client: Client,
  tasks: AsyncIterable<Searched>,
  text: string,
  { stream, attempt, item, signal }: SearchOptions,
): AsyncIterable<readonly [Searched, readonly ReadAnswer<LogFinding>[]]> {
  const isSearchedHere = ({ leaf }: Searched) =>
    leaf?.output !== undefined && attempt === undefined;
  return readAhead(client, tasks, {
    route: "POST /results/logs",
    options: { text, stream },
    readsOf: (task) =>
      !hasLog(task) || isSearchedHere(task)
        ? []
        : [{ id: task.id, attempt, item: task.leaf?.item?.index ?? item }],
    signal,
  });
}

function started<T>(source: AsyncGenerator<T>): AsyncIterable<T> {
  const first = source.next();
  // The reader gets the error when its turn comes.
  first.catch(() => undefined);
  return continued(first, source);
}

async function* continued<T>(first: Promise<IteratorResult<T>>, rest: AsyncIterable<T>) {
  const { done, value } = await first;
  if (!done) yield value;
  yield* rest;
}

/** Searches an item's log here if the list of items included it. */
async function* findingsIn(
  client: Client,
  { id, leaf }: Searched,
  text: string,
  options: SearchOptions,
): AsyncGenerator<LogFinding> {
  const { item, output } = leaf ?? {};
  if (output === undefined || options.attempt !== undefined)
    return yield* client.searchLog(id, text, { ...options, item: item?.index ?? options.item });
  const pieces = selectOutput(await output(), { stream: options.stream ?? "both" });
  for (const stream of logStreams)
    for await (const batch of searchLog(selectOutput(pieces, { stream }), stream, text))
      yield* batch;
}

async function* searchTask(
  task: Briefly,
  findings: AsyncIterable<LogFinding> | Iterable<LogFinding>,
): AsyncGenerator<Found> {
  const problem = (what: string, why: string) =>
    ({ task, kind: "problem", text: `could not search ${what}${label(task)}: ${why}` }) as const;
  try {
    for await (const found of findings) {
      if (found.kind === "match") yield { ...found, task };
      else
        yield problem("all of ", found.kind === "cut" ? gapText(found) : `${logLossText(found)}.`);
    }
  } catch (error) {
    if (!hasCode(error, "DOWNLOAD_FAILED") && !isAboutMember(error)) throw error;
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

function label(task: Briefly): string {
  return `${shortId(task.id)} ${placeOf(task).join("/")}`.trimEnd();
}
