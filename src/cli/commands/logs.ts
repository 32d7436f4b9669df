import type { Client } from "../../client/client.ts";
import type { LogOptions } from "../../client/log.ts";
import type { LogChoice } from "../../contract/rest/log-position.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { type LogLoss, logLossText } from "../../core/log/loss.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { mergedLogs } from "../actions/merged-logs.ts";
import {
  printJsonLines,
  printOutput,
  reportLosses,
  tailOnlyNotice,
} from "../actions/print-output.ts";
import { refusePrivate } from "../actions/task-ids.ts";
import { followTask } from "../actions/wait-for-task.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { filterNames } from "../flags/filter.ts";
import { connectionFlags, filterFlags, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readAttempt, readWholeNumber, refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { resolveRun, runArgument } from "../schedule/find.ts";
import { endWithoutReaders, print } from "../terminal/terminal.ts";

const logsFlags = {
  follow: {
    kind: "switch",
    char: "f",
    summary:
      "Stream the output byte for byte until the task ends. Reconnects if the connection drops.",
  },
  stream: {
    kind: "text",
    value: "stdout|stderr|both",
    summary:
      "Stream to print. A single stream always goes to stdout; with both, the task's stderr goes to stderr.",
    fallback: "both",
  },
  tail: { kind: "text", char: "n", value: "N", summary: "Start at the last N lines." },
  attempt: { kind: "text", value: "N", summary: "Attempt number.", fallback: "the latest" },
  step: { kind: "text", value: "NAME", summary: "For a workflow run, print only this step." },
  failed: { kind: "switch", summary: "For a group, print only the members that failed." },
  grep: {
    kind: "text",
    value: "TEXT",
    summary: "Print only the lines that contain this literal, case-sensitive text.",
  },
  ...filterFlags,
  ...connectionFlags,
  json: { kind: "switch", summary: "Print each line as a JSON object with `stream` and `text`." },
} as const satisfies FlagTable;

export class Logs extends Command {
  static override summary = "Print a task's output, or search that of many.";
  static override description =
    "If the output that you asked for was cut or deleted, it says so and exits with 1.\n\nFor a group, it prints each member's output in turn, in the order of the items or steps. A header for each member goes to stderr, so stdout has only the output. --tail applies to each member, and --json adds the member's `id`, `step`, `index` and `item`.\n\nWith --grep and no id, it searches the latest attempt of all tasks that match the filter flags, including the members of groups. Each node searches its own logs. A match is printed as TASK:STREAM:LINE:TEXT. The exit code is 1 if a log could not be searched in full, and otherwise 0, even without a match.";
  static override examples = [
    "blanket logs 0e4f",
    "blanket logs --tail 20 0e4f",
    "blanket logs -f last --stream stderr",
    "blanket logs --grep 'out of memory' -s failed --since yesterday",
  ];
  static override args = {
    id: wordArgument({ description: `${runArgument.description} Required without --grep.` }),
  };
  static override flags = oclifFlags(logsFlags);
  static override usualFlags = {
    Flags: ["follow", "tail", "stream", "attempt"],
    Groups: ["step", "failed"],
    Search: ["grep", "states", "since"],
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Logs);
    endWithoutReaders();
    const stream = readStream(flags.stream);
    const attempt = readAttempt(flags.attempt);
    const tail = readTail(flags.tail);
    const client = connect(flags);
    if (flags.grep !== undefined) {
      const { printMatches } = await import("../search/grep.ts");
      return printMatches(client, args.id, { ...flags, grep: flags.grep }, { stream, attempt });
    }
    refuseFlags(flags, filterNames, "can be used only with --grep");
    if (args.id === undefined)
      throw new BlanketError("COMMAND_INVALID", "ID is missing; pass a task, or --grep TEXT.");
    const id = await resolveRun(client, args.id);
    const options = { stream, attempt, tail, onTailOnly: tailOnlyNotice(id) };
    const task = await viewOrId(client, id);
    if (typeof task !== "string" && task.group) {
      refusePrivate(task);
      refuseFlags(flags, ["attempt"], "applies to one task, not to a group; pass a member's id");
      const chosen = { stream, tail, step: flags.step, failed: flags.failed };
      if (flags.follow && !flags.json) {
        await followTask(client, task, chosen);
        return;
      }
      const { printGroupLogs } = await import("../groups/logs.ts");
      const following = flags.follow ? new AbortController().signal : undefined;
      return printGroupLogs(client, task, { ...chosen, following, json: flags.json });
    }
    refuseFlags(flags, ["step", "failed"], "applies to a group, not to one task");
    if (flags.json)
      await printJsonLines(
        flags.follow ? client.followLog(id, options) : client.logLines(id, options),
      );
    else if (flags.follow) await followTask(client, task, options);
    else if (tail === undefined) await printLog(client, id, options);
    else {
      const items = client.readOutput(id, { ...options, follow: false });
      for await (const item of items) await printOutput(item, stream);
    }
  }
}

/** A node with a full disk cannot show an ended task, but may still have its log. */
async function viewOrId(client: Client, id: string): Promise<TaskView | string> {
  return (await client.task(id).catch(undefinedIf("STORE_UNAVAILABLE"))) ?? id;
}

/** Prints raw bytes, so binary output is preserved. */
async function printLog(
  client: Client,
  id: string,
  { stream, attempt, onTailOnly }: LogOptions,
): Promise<void> {
  // Both streams can report the same unwritten output.
  const losses = new Map<string, LogLoss>();
  async function* read(one: LogStream): AsyncGenerator<Uint8Array> {
    try {
      yield* await client.readLog(id, one, attempt, onTailOnly);
    } catch (error) {
      if (!(error instanceof BlanketError && "losses" in error.details)) throw error;
      for (const loss of error.details["losses"] as LogLoss[]) losses.set(logLossText(loss), loss);
    }
  }
  if (stream === "both") {
    const order = await client.logOrder(id, attempt);
    for await (const part of mergedLogs(order, async (one) => read(one)))
      await printOutput({ kind: "bytes", ...part }, stream);
  } else {
    // If only stderr was requested, it is the command's data and goes to stdout.
    for await (const bytes of read(stream)) await print(bytes);
  }
  reportLosses([...losses.values()]);
}

function readTail(text: string | undefined): number | undefined {
  return text === undefined
    ? undefined
    : readWholeNumber("--tail", text, 0, limits.logTailLinesMax);
}

function readStream(text: string | undefined): LogChoice {
  if (text === undefined) return "both";
  if (text === "stdout" || text === "stderr" || text === "both") return text;
  throw invalidFlag("--stream", text, "use stdout, stderr or both");
}
