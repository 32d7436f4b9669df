import type { Client } from "../../client/client.ts";
import { idsInPages } from "../../contract/rest/task-cursor.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { Filter } from "../flags/filter.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { confirm, readStdin } from "../terminal/terminal.ts";

/** The argument `ID…` of commands about tasks. */
export const idsArgument = wordArgument({
  multiple: true,
  required: true,
  description:
    "Ids or their first digits; `last`, `all` that --states to --limit leave, or - to read them from stdin.",
});

/** The argument `ID` of commands about one task. */
export const idArgument = wordArgument({
  required: true,
  description: "An id or its first digits; `last` is the newest task.",
});

/** What `all` means for a command. */
export interface AllOf {
  /** For the question: `Cancel 3 tasks?`. */
  readonly verb: string;
  /** States that it can be done in; what a filter names beats it. */
  readonly states?: readonly TaskState[];
  readonly filter: Filter;
  /** Do not ask. */
  readonly yes: boolean;
}

/**
 * Ids as typed, made ids that a node knows: `-` stands for what stdin says, `last` for the newest
 * task, `all` for every task that the filter leaves.
 *
 * @throws TASK_UNKNOWN where `last` is asked and there is none, COMMAND_INVALID for mistakes
 */
export async function resolveIds(
  client: Client,
  words: readonly string[],
  all?: AllOf,
): Promise<readonly string[]> {
  const ids: string[] = [];
  for (const word of words) {
    if (word === "-") ids.push(...(await readStdin()).split(/\s+/).filter((id) => id !== ""));
    else if (word === "last") ids.push(await lastId(client));
    else if (word === "all") ids.push(...(await allIds(client, all)));
    else ids.push(word);
  }
  return [...new Set(ids)];
}

/** One id as typed. */
export async function resolveId(client: Client, word: string): Promise<string> {
  return word === "last" ? lastId(client) : word;
}

async function lastId(client: Client): Promise<string> {
  const [newest] = await client.tasks({ limit: 1, reverseSort: true });
  if (newest !== undefined) return newest.id;
  throw new BlanketError(
    "TASK_UNKNOWN",
    "there is no last task, since there are none yet; `blanket submit TYPE` makes one.",
  );
}

async function allIds(client: Client, all: AllOf | undefined): Promise<readonly string[]> {
  if (all === undefined) {
    throw new BlanketError("COMMAND_INVALID", "all can't be said here; name one task.");
  }
  const { filter, verb, yes } = all;
  const ids = await newestIds(client, { ...filter, states: filter.states ?? all.states });
  if (ids.length > 0 && !yes) await confirm(`${verb} ${taskCount(ids.length)}?`);
  return ids;
}

/** The oldest come first. */
async function newestIds(client: Client, { limit, ...query }: Filter): Promise<readonly string[]> {
  const ids = await idsInPages(limit, (size, cursor) =>
    client.tasks({ ...query, cursor, limit: size, reverseSort: true }),
  );
  return ids.toReversed();
}

export function taskCount(count: number): string {
  return count === 1 ? "1 task" : `${count} tasks`;
}
