import type { Client } from "../../client/client.ts";
import { idsInPages } from "../../contract/rest/task-cursor.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { Filter } from "../flags/filter.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { confirm, readStdin } from "../terminal/terminal.ts";

export const idsArgument = wordArgument({
  multiple: true,
  required: true,
  description:
    "Task ids or unique prefixes. `last` is the newest task, `all` is every task that matches the filter flags, and - reads ids from stdin.",
});

export const idArgument = wordArgument({
  required: true,
  description: "Task id or unique prefix. `last` is the newest task.",
});

/** Defines what `all` selects for a command. */
export interface AllOf {
  /** Used in the confirmation prompt: `Cancel 3 tasks?`. */
  readonly verb: string;
  /** Default states. `filter.states` overrides them. */
  readonly states?: readonly TaskState[];
  readonly filter: Filter;
  /** Skip the confirmation prompt. */
  readonly yes: boolean;
}

/**
 * Expands `-` (ids from stdin), `last` (the newest task) and `all` (tasks that match the filter).
 *
 * @throws TASK_UNKNOWN for `last` if there are no tasks, COMMAND_INVALID for a usage error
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

export async function resolveId(client: Client, word: string): Promise<string> {
  return word === "last" ? lastId(client) : word;
}

async function lastId(client: Client): Promise<string> {
  const [newest] = await client.tasks({ limit: 1, reverseSort: true });
  if (newest !== undefined) return newest.id;
  throw new BlanketError(
    "TASK_UNKNOWN",
    "`last` matches nothing because there are no tasks; submit one with `blanket submit TYPE`.",
  );
}

async function allIds(client: Client, all: AllOf | undefined): Promise<readonly string[]> {
  if (all === undefined) {
    throw new BlanketError("COMMAND_INVALID", "`all` cannot be used here; pass an id.");
  }
  const { filter, verb, yes } = all;
  const ids = await newestIds(client, { ...filter, states: filter.states ?? all.states });
  if (ids.length > 0 && !yes) await confirm(`${verb} ${taskCount(ids.length)}?`);
  return ids;
}

/** Returns the newest matching tasks, oldest first. */
async function newestIds(client: Client, { limit, ...query }: Filter): Promise<readonly string[]> {
  const ids = await idsInPages(limit, (size, cursor) =>
    client.tasks({ ...query, cursor, limit: size, reverseSort: true }),
  );
  return ids.toReversed();
}

export function taskCount(count: number): string {
  return count === 1 ? "1 task" : `${count} tasks`;
}
