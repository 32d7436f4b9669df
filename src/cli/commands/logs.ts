import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import type { LogItem } from "../../client/log.ts";
import type { LogChoice } from "../../contract/rest/log-position.ts";
import { mergedLogs } from "../actions/merged-logs.ts";
import { idArgument, resolveId } from "../actions/task-ids.ts";
import { followTask } from "../actions/wait-for-task.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readAttempt } from "../flags/read-flag.ts";
import { print } from "../terminal/terminal.ts";

const logsFlags = {
  follow: {
    kind: "switch",
    char: "f",
    summary: "Go on until the task has ended, also when the connection breaks.",
  },
  stream: {
    kind: "text",
    value: "stdout|stderr|both",
    summary: "One of them is printed to stdout.",
    fallback: "both, each to where it belongs",
  },
  attempt: { kind: "text", value: "N", summary: "Of an earlier attempt.", fallback: "the newest" },
  ...connectionFlags,
  json: { kind: "switch", summary: "Print one JSON object a line, with its stream and its text." },
} as const satisfies FlagTable;

export class Logs extends Command {
  static override summary = "Print what a task has written.";
  static override examples = ["blanket logs 0e4f", "blanket logs -f last --stream stderr"];
  static override args = { id: idArgument };
  static override flags = oclifFlags(logsFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Logs);
    const stream = readStream(flags.stream);
    const attempt = readAttempt(flags.attempt);
    const client = connect(flags);
    const id = await resolveId(client, args.id);
    const options = { stream, attempt };
    if (flags.json)
      await printJson(flags.follow ? client.followLog(id, options) : client.logLines(id, options));
    else if (flags.follow) await followTask(client, id, options);
    else await printLog(client, id, stream, attempt);
  }
}

async function printJson(items: AsyncIterable<LogItem>): Promise<void> {
  for await (const item of items) {
    if (item.kind === "end") return;
    // An event brings a carriage return as a line feed, and no line has one of its own.
    const text = item.text.replaceAll("\n", "\r");
    await print(`${JSON.stringify({ stream: item.stream, text })}\n`);
  }
}

/** The bytes as they were written, so that a log may be anything. */
async function printLog(
  client: Client,
  id: string,
  stream: LogChoice,
  attempt: number | undefined,
): Promise<void> {
  if (stream !== "both") {
    // Asked for alone, stderr too is what the command is about.
    for await (const bytes of await client.readLog(id, stream, attempt)) await print(bytes);
    return;
  }
  const order = await client.logOrder(id, attempt);
  for await (const part of mergedLogs(order, (one) => client.readLog(id, one, attempt))) {
    // Written before the next: both may lead into one pipe.
    await new Promise((resolve) => {
      process[part.stream].write(part.bytes, resolve);
    });
  }
}

function readStream(text: string | undefined): LogChoice {
  if (text === undefined) return "both";
  if (text === "stdout" || text === "stderr" || text === "both") return text;
  throw invalidFlag("--stream", text, "write stdout, stderr or both");
}
