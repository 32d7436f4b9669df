import type { Client } from "../../client/client.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { readMemberTable } from "../groups/member-table.ts";
import { readPsOptions } from "../ps/ps.ts";
import { compact, firstLines } from "./tool.ts";

interface Ranking {
  readonly group: string;
  readonly sort: string;
  readonly states: readonly TaskState[] | undefined;
  readonly limit: number;
}

/** The rows of `blanket ps --group --sort`. */
export async function sortedMembers(client: Client, ranking: Ranking): Promise<string> {
  const { sort, states, limit } = ranking;
  const options = readPsOptions({ group: ranking.group, sort });
  const filter = { ...options.filter, ...(states && { states }), limit };
  const table = await readMemberTable(client, ranking.group, { ...options, filter });

  function lineOf({ id, step, index, item, state, reason, defaultEnv, result }: TaskView): string {
    const names = table.parameters.get(step) ?? [];
    const parameters = Object.fromEntries(names.map((name) => [name, defaultEnv[name]]));
    const input = names.length > 0 ? { parameters } : { item };
    return compact({ id, step, index, state, reason, ...input, result });
  }

  const lines = table.members.map(lineOf);
  const text = await firstLines(lines, () => "these come first in this order", limit);
  const { state } = table.group;
  if (state === "SUCCESS") return text;
  const note = isFinal(state) ? "some members did not succeed" : "better results may follow";
  return `[the group is ${state}, so ${note}]\n${text}`;
}
