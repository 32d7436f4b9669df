import { BlanketError } from "../../core/errors.ts";
import { isFinal, taskStates, type TaskState } from "../../core/task/state.ts";
import { idsArgument, readAllFilter, resolveIds } from "../actions/task-ids.ts";
import { waitForAll, waitForFirst } from "../actions/wait-for-all.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, filterFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readStates } from "../flags/read-flag.ts";
import { readDurationFlag } from "../flags/read-time.ts";

const waitFlags = {
  any: {
    kind: "switch",
    summary:
      "Return when the first of the tasks ends, name it, and exit as for that task alone. The others continue. With --json, it is printed also if it failed.",
  },
  for: { kind: "text", value: "STATE", summary: "Wait for this state instead of the task's end." },
  timeout: {
    kind: "text",
    value: "TIME",
    summary: "Stop waiting after this duration, such as 5m.",
  },
  ...filterFlags,
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Wait extends Command {
  static override summary = "Wait for tasks to end.";
  static override description =
    "Exits with code 1 if the wait times out or any task does not succeed. With --for, a task must reach that state instead. `all` selects every task that has not ended; with --name or --label, it also selects those that have. For several tasks, a total is printed on stderr. For a group, it shows a progress bar, and then the counts and the first failures.";
  static override examples = [
    "blanket wait 0e4f 9ab0",
    "blanket wait --any 0e4f 9ab0 --timeout 10m --json",
    "blanket wait last --for RUNNING --timeout 5m",
  ];
  static override args = { id: idsArgument };
  static override flags = oclifFlags(waitFlags);
  static override usualFlags = {
    Flags: ["any", "for", "timeout", "json"],
    Filters: ["states", "name", "label", "mine"],
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Wait);
    const wanted = readState(flags.for);
    const timeoutMs = readTimeout(flags.timeout);
    const client = connect(flags);
    const filter = readAllFilter(args.id, flags);
    // The result for a batch must not depend on whether a task failed before the wait began.
    const isBatch = filter.name !== undefined || filter.label !== undefined;
    const ids = await resolveIds(client, args.id, {
      verb: "Wait for",
      use: "read",
      states: taskStates.filter((state) => isBatch || !isFinal(state)),
      filter,
      yes: true,
    });
    const [first, ...others] = ids;
    if ((isBatch || flags.any) && first === undefined) {
      throw new BlanketError("TASK_UNKNOWN", "there is nothing to wait for; check the filter.");
    }
    const options = { wanted, timeoutMs, json: flags.json };
    if (flags.any && first !== undefined) await waitForFirst(client, [first, ...others], options);
    else await waitForAll(client, ids, options);
  }
}

function readState(text: string | undefined): TaskState | undefined {
  if (text === undefined) return undefined;
  const [state, ...others] = readStates("--for", text);
  if (state !== undefined && others.length === 0) return state;
  throw invalidFlag("--for", text, `pass exactly one state, such as ${state}`);
}

function readTimeout(text: string | undefined): number | undefined {
  return text === undefined ? undefined : readDurationFlag("--timeout", text);
}
