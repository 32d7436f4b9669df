import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { pagesOf } from "../../client/follow/task-pages.ts";
import type { TaskQuery } from "../../client/task-query.ts";
import { namesOf } from "../../core/access/owner.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { isTaskIdPrefix, shortIdDigits } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { isNodeSubmitter } from "../../core/record/kind.ts";
import { notTheirs } from "../../core/rights/privacy.ts";
import { startedLast } from "../../core/task/bulk-action.ts";
import { causeOf } from "../../core/task/cause-of.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { countsByOwner, skippedPrivateText } from "../../present/owners.ts";
import { freesText } from "../../present/sizes.ts";
import { filterNames, readFilter, type Filter } from "../flags/filter.ts";
import type { filterFlags, GivenFlags } from "../flags/flag-table.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { shortId } from "../present/short-id.ts";
import { confirm, readStdin, say } from "../terminal/terminal.ts";
import { forEachId } from "./for-each-id.ts";

export const idsArgument = wordArgument({
  multiple: true,
  required: true,
  description:
    "Task ids, or unique prefixes, names or keys. `last` is your newest task, `all` is every task, and - reads ids from stdin. The filter flags apply to `all` and -.",
});

export const idArgument = wordArgument({
  required: true,
  description: "Task id, or a unique prefix, name or key. `last` is your newest task.",
});

/**
 * Only a command that reads takes the newest of several tasks with one name, or another owner's
 * task for `last`. The default is `change`.
 */
export type Use = "read" | "change";

/** Defines what `all` selects for a command. */
export interface AllOf {
  /** Used in the confirmation prompt: `Cancel 3 tasks?`. */
  readonly verb: string;
  readonly use?: Use;
  /** Default states. `filter.states` overrides them. */
  readonly states?: readonly TaskState[];
  /** Adds to the default states the tasks that wait for `restore --resume`. */
  readonly withRestored?: boolean | undefined;
  /** Also applies to ids from stdin. */
  readonly filter: Filter;
  /** Leave out tasks that were already retried. */
  readonly skipsRetried?: boolean | undefined;
  /** A task is changed only after the earlier tasks that it may depend on. */
  readonly isOrdered?: boolean | undefined;
  /** Without a time in the filter, leave out the tasks that ended longer ago than a week. */
  readonly isRecentOnly?: boolean | undefined;
  /** Say how much space the tasks take, before the confirmation prompt. */
  readonly freesSpace?: boolean;
  /** Skip the confirmation prompt. */
  readonly yes: boolean;
}

/** Rejects filter flags that would be ignored. @throws COMMAND_INVALID */
export function readAllFilter(
  words: readonly string[],
  given: GivenFlags<typeof filterFlags>,
): Filter {
  if (!words.includes("all") && !words.includes("-")) {
    refuseFlags(given, filterNames, "can be used only with `all` or with - (ids from stdin)");
  }
  return readFilter(given);
}

/**
 * Expands `-` (ids from stdin), `last` and `all` (tasks that match the filter).
 *
 * @throws TASK_UNKNOWN for `last` if there are no tasks, COMMAND_INVALID for a usage error
 */
export async function resolveIds(
  client: Client,
  words: readonly string[],
  all?: AllOf,
): Promise<readonly string[]> {
  return (await select(client, words, all)).map(({ id }) => id);
}

/** Like `resolveIds`, but the running tasks that `all` selects are in a second batch. */
export async function resolveBatches(
  client: Client,
  words: readonly string[],
  all: AllOf,
): Promise<readonly (readonly string[])[]> {
  const tasks = await select(client, words, all);
  const batches = all.isOrdered ? splitAtDependents(tasks) : startedLast(tasks);
  return batches.map((batch) => batch.map(({ id }) => id));
}

function splitAtDependents(tasks: readonly Selected[]): Selected[][] {
  const batches: Selected[][] = [];
  for (const task of tasks) {
    const last = batches.at(-1);
    if (last !== undefined && task.after?.length === 0) last.push(task);
    else batches.push([task]);
  }
  return batches;
}

/** Only `all` reads more than the id. */
interface Selected {
  readonly id: string;
  readonly state?: TaskState;
  readonly owner?: string;
  readonly createdAt?: string;
  readonly after?: TaskView["after"];
}

async function select(
  client: Client,
  words: readonly string[],
  all: AllOf | undefined,
): Promise<readonly Selected[]> {
  const lists: (readonly Selected[])[] = [];
  for (const word of words) {
    if (word === "-") lists.push((await stdinIds(client, all?.filter ?? {})).map((id) => ({ id })));
    else if (word === "last") lists.push([{ id: await lastId(client, all?.use) }]);
    else if (word === "all") lists.push(await allTasks(client, all));
    else lists.push([{ id: all?.use === "read" ? await newestIfShared(client, word) : word }]);
  }
  return [...new Map(lists.flat().map((task) => [task.id, task])).values()];
}

/** Leaves any other error to the command, which reports it for each of its words. */
async function newestIfShared(client: Client, word: string): Promise<string> {
  if (word === "" || (word.length >= shortIdDigits && looksLikeId(word))) return word;
  return idOfName(client, word, "read").catch(() => word);
}

/** Resolves a name at once, because another task may take the same name while the command runs. */
export async function resolveId(client: Client, word: string, use?: Use): Promise<string> {
  if (word === "last") return lastId(client, use);
  return word === "" || looksLikeId(word) ? word : idOfName(client, word, use);
}

function idOfName(client: Client, word: string, use?: Use): Promise<string> {
  return client.task(word).then(
    ({ id }) => id,
    (error: unknown) => chosenOfName(error, use),
  );
}

/** For `catch`: the task that a name of several means, which for a change must be unfinished. */
export function chosenOfName(error: unknown, use: Use = "change"): string {
  const isRead = use === "read";
  const id = hasCode(error, "ID_AMBIGUOUS") && error.details[isRead ? "newest" : "unfinished"];
  if (typeof id !== "string") throw error;
  const which = isRead ? "the newest" : "the only unfinished one";
  say(`several tasks have that name; using ${which}, ${shortId(id)}`);
  return id;
}

function looksLikeId(word: string): boolean {
  return isTaskIdPrefix(word.toLowerCase());
}

async function lastId(client: Client, use: Use = "change"): Promise<string> {
  const own = await newest(client, { mine: true });
  if (own !== undefined) return own.id;
  const task = await newest(client, {});
  if (task && !task.private && use === "read") {
    if (process.stderr.isTTY)
      say(`you have no task; using the newest, which belongs to ${task.owner}`);
    return task.id;
  }
  const reason = task
    ? `you have no task; the newest one, ${task.id.slice(0, 8)}, belongs to ${task.owner}, so pass its id if you mean it`
    : "no task has been submitted; submit one with `blanket submit TYPE`";
  throw new BlanketError("TASK_UNKNOWN", `\`last\` matches nothing because ${reason}.`);
}

/** A schedule's tick counts only if no user has submitted a task. */
async function newest(client: Client, query: TaskQuery): Promise<TaskView | undefined> {
  const submitted = await client.tasks({ ...query, automatic: false, limit: 1, reverseSort: true });
  if (submitted.length > 0) return submitted[0];
  for await (const task of newestFirst(client, query))
    if (!task.cleanupOf && !isNodeSubmitter(task.submittedBy)) return task;
  return undefined;
}

async function stdinIds(client: Client, filter: Filter): Promise<readonly string[]> {
  const lines: (readonly string[])[] = [];
  for (const line of (await readStdin()).split("\n"))
    lines.push(await wordsOf(client, line.trim()));
  const words = [...new Set(lines.flat())];
  const isFiltered = Object.values(filter).some((value) => value !== undefined);
  return isFiltered ? matchingIds(client, words, filter) : words;
}

/** Splits a line at its spaces, unless the whole line is a task's name or key. */
async function wordsOf(client: Client, line: string): Promise<readonly string[]> {
  const words = line.match(/\S+/g) ?? [];
  if (words.length < 2 || words.every(looksLikeId) || line.length > limits.keyBytesMax)
    return words;
  const task = await client.task(line).catch(undefinedIf("TASK_UNKNOWN"));
  return task ? [task.id] : words;
}

/** Lets the node apply the filter, so that it means exactly the same as in a listing. */
async function matchingIds(
  client: Client,
  words: readonly string[],
  { limit = Infinity, ...query }: Filter,
): Promise<readonly string[]> {
  const idsByWord = new Map<string, string>();
  let oldest = Infinity;
  // Reports a task that cannot be read, which is then left out.
  await forEachId(words, async (word) => {
    const { id, createdTs } = await client.task(word);
    idsByWord.set(word, id);
    oldest = Math.min(oldest, createdTs);
    return "";
  });
  const given = new Set(words.flatMap((word) => idsByWord.get(word) ?? []));
  if (given.size === 0) return [];
  const matching = new Set<string>();
  for await (const { id } of newestFirst(client, { ...query, createdAfter: String(oldest) })) {
    if (given.has(id)) matching.add(id);
    if (matching.size === Math.min(limit, given.size)) break;
  }
  const skipped = given.size - matching.size;
  if (skipped > 0) say(`skipped ${taskCount(skipped)} from stdin that the filter does not select`);
  return [...given].filter((id) => matching.has(id));
}

/** Returns the newest matching tasks, oldest first. */
async function allTasks(client: Client, all: AllOf | undefined): Promise<readonly Selected[]> {
  if (all === undefined) {
    throw new BlanketError("COMMAND_INVALID", "`all` cannot be used here; pass an id.");
  }
  const { limit, states = all.states, ...given } = all.filter;
  const query = all.isRecentOnly ? await recentOnly(client, all, given) : given;
  const found: Selected[] = [];
  let retried = 0;
  for await (const task of withoutPrivate(candidates(client, all, query))) {
    const { id, state, owner, after, createdAt } = task;
    if (all.skipsRetried === true && task.retriedBy) retried += 1;
    else if (found.push({ id, state, owner, after, createdAt }) === limit) break;
  }
  if (retried > 0) {
    say(`skipped ${taskCount(retried)} already retried; to retry one again, pass its id`);
  }
  if (found.length + retried === 0) sayNoMatch({ ...query, states });
  if (all.use !== "read" && found.length > 0)
    await announce(client, all, { ...query, states }, found);
  if (found.length > 0 && !all.yes) await confirm(`${all.verb} ${taskCount(found.length)}?`);
  return found.toReversed();
}

/** These filters take free text, so an empty result may be a typo. */
function sayNoMatch({ name, schedule, label, search, owner, states }: TaskQuery): void {
  if ((name ?? schedule ?? label ?? search ?? owner) === undefined) return;
  say(`no task matches the filter${states ? ` in the states ${states.join(", ")}` : ""}`);
}

/** `found` are the newest tasks that match `query`. */
async function sayFreedSpace(client: Client, query: TaskQuery, found: readonly Selected[]) {
  const createdAfter = found.at(-1)?.createdAt;
  if (createdAfter === undefined) return;
  const sizes = await client
    .sizes({ ...query, createdAfter, limit: 0 })
    .catch(undefinedIf("ROUTE_UNKNOWN"));
  if (sizes) say(`removing ${taskCount(found.length)} ${freesText(sizes)}`);
}

const recentDays = 7;

/** Tasks stay until they are removed, and a command must not reach back for years by accident. */
async function recentOnly(client: Client, all: AllOf, query: TaskQuery): Promise<TaskQuery> {
  if ((query.since ?? query.until) !== undefined) return query;
  const since = String(Math.floor(Date.now() / 1_000) - recentDays * 24 * 3_600);
  const states = all.filter.states ?? all.states;
  const older = await client.countTasks({ ...query, states, until: since, retried: false });
  if (older > 0)
    say(`skipped ${taskCount(older)} older than ${recentDays} days; --since includes more`);
  return { ...query, since };
}

/** Leaves out the tasks that the caller can neither read nor change, and says how many. */
export async function* withoutPrivate<T extends { readonly private?: true | undefined }>(
  tasks: AsyncIterable<T>,
) {
  let skipped = 0;
  try {
    for await (const task of tasks) {
      if (task.private) skipped += 1;
      else yield task;
    }
  } finally {
    if (skipped > 0) say(skippedPrivateText(skipped, "task"));
  }
}

async function* candidates(client: Client, all: AllOf, query: TaskQuery) {
  const states = all.filter.states ?? all.states;
  if (!all.withRestored || all.filter.states)
    return yield* newestFirst(client, { ...query, states });
  for await (const task of newestFirst(client, { ...query, states: [...(states ?? []), "PAUSED"] }))
    if (task.state !== "PAUSED" || causeOf(task) === "restored") yield task;
}

/** Says what a change frees, and how many of its tasks belong to others. */
async function announce(client: Client, all: AllOf, query: TaskQuery, found: readonly Selected[]) {
  const caller = await client.whoami();
  const names = namesOf({ owner: caller.owner, isLocal: caller.name === "local" });
  const isMine = ({ owner = "" }: Selected) => names.includes(owner);
  if (all.freesSpace && caller.own)
    await sayFreedSpace(client, { ...query, mine: true }, found.filter(isMine));
  else if (all.freesSpace) await sayFreedSpace(client, query, found);

  const others = found.filter((task) => !isMine(task));
  if (others.length === 0) return;
  const byOwner = Map.groupBy(others, ({ owner = "" }) => owner);
  const counts = Array.from(byOwner, ([owner, { length }]) => ({ owner, tasks: length }));
  const belong = `${others.length} of ${taskCount(found.length)} ${others.length === 1 ? "belongs" : "belong"}`;
  say(`${belong} to others (${countsByOwner(counts)}); --mine selects only yours`);
}

async function* newestFirst(client: Client, query: TaskQuery) {
  for await (const page of pagesOf((next) => client.tasks({ ...query, ...next }), true))
    yield* page;
}

export function taskCount(count: number): string {
  return count === 1 ? "1 task" : `${count} tasks`;
}

/** The node would refuse each member of a group in turn. @throws SCOPE_EXCEEDED */
export function refusePrivate(task: TaskView): void {
  if (task.private) throw notTheirs(task.id, task.owner, task.account);
}
