import type { Client } from "../../client/client.ts";
import type { SearchOptions } from "../../client/files/search-log.ts";
import { checkStep } from "../../client/follow/follow.ts";
import { isSearchText, searchTextAdvice } from "../../core/log/search.ts";
import { hasFailed, taskStates } from "../../core/task/state.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { withoutPrivate } from "../actions/task-ids.ts";
import { filterNames, readFilter } from "../flags/filter.ts";
import type { filterFlags, GivenFlags } from "../flags/flag-table.ts";
import { invalidFlag, refuseFlags } from "../flags/read-flag.ts";
import { resolveRun } from "../schedule/find.ts";
import { print, say } from "../terminal/terminal.ts";
import { matchText, searchLogs, tasksIn, tasksMatching } from "./search-logs.ts";

type GrepFlags = GivenFlags<typeof filterFlags> & {
  readonly grep: string;
  readonly step?: string | undefined;
  readonly failed?: boolean | undefined;
  readonly json?: boolean | undefined;
};

/** `blanket logs --grep`. A log that cannot be searched is reported, and does not stop the rest. */
export async function printMatches(
  client: Client,
  word: string | undefined,
  flags: GrepFlags,
  options: SearchOptions,
): Promise<void> {
  if (!isSearchText(flags.grep)) throw invalidFlag("--grep", flags.grep, searchTextAdvice);
  refuseFlags(flags, ["follow", "tail"], "cannot be used with --grep; pipe the log into grep");
  const selected = await select(client, word, flags, options);
  let [count, skipsAttempts] = [0, false];
  async function* tasks() {
    for await (const task of selected) {
      count += 1;
      skipsAttempts ||= task.attempt > 1;
      yield task;
    }
  }
  let isEmpty = true;
  for await (const found of searchLogs(client, tasks(), flags.grep, options)) {
    isEmpty = false;
    if (found.kind === "problem") {
      process.exitCode = 1;
      say(`blanket: ${harmless(found.text)}`);
    } else if (flags.json) {
      const {
        task: { id, step, index, item },
        kind,
        ...match
      } = found;
      await print(`${JSON.stringify({ id, step, index, item, ...match })}\n`);
    } else await print(`${matchText(found)}\n`);
  }
  if (isEmpty)
    say(count === 0 ? "no task matches the filter" : `no match in ${counted(count, "task")}`);
  if (isEmpty && skipsAttempts) say("only one attempt of each task was searched; see --attempt");
}

async function select(
  client: Client,
  word: string | undefined,
  flags: GrepFlags,
  { attempt }: SearchOptions,
) {
  const { step, failed } = flags;
  if (failed) refuseFlags(flags, ["states"], "cannot be used with --failed");
  const filter = {
    ...readFilter(flags),
    ...(failed && { states: taskStates.filter(hasFailed) }),
  };
  if (word === undefined || word === "all") {
    refuseFlags(flags, ["attempt", "step"], "needs an id");
    return withoutPrivate(tasksMatching(client, filter));
  }
  const ofMembers = ["states", "node", "step", "failed"];
  const others = filterNames.filter((name) => !ofMembers.includes(name));
  refuseFlags(flags, others, "cannot be used with an id; remove one of them");
  const task = await client.task(await resolveRun(client, word));
  if (!task.group) refuseFlags(flags, ofMembers, "applies to a group, not to one task");
  else refuseFlags(flags, ["attempt"], "applies to one task, not to a group; pass a member's id");
  if (step !== undefined) await checkStep(client, task, step);
  return tasksIn(client, task, { ...filter, step, attempt });
}
