import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import type { LogItem, LogOptions } from "../../client/log.ts";
import type { LogChoice } from "../../contract/rest/log-position.ts";
import { limits } from "../../core/limits.ts";
import type { LogStream } from "../../core/task/results.ts";
import { mergedLogs } from "../actions/merged-logs.ts";
import { printOutput } from "../actions/print-output.ts";
import { followTask } from "../actions/wait-for-task.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readAttempt, readWholeNumber } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { resolveRun, runArgument } from "../schedule/find.ts";
import { print, say } from "../terminal/terminal.ts";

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
  ...connectionFlags,
  json: { kind: "switch", summary: "Print each line as a JSON object with `stream` and `text`." },
} as const satisfies FlagTable;

export class Logs extends Command {
  static override summary = "Print a task's output.";
  static override examples = [
    "blanket logs 0e4f",
    "blanket logs --tail 20 0e4f",
    "blanket logs -f last --stream stderr",
  ];
  static override args = { id: runArgument };
  static override flags = oclifFlags(logsFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Logs);
    const stream = readStream(flags.stream);
    const attempt = readAttempt(flags.attempt);
    const tail =
      flags.tail === undefined
        ? undefined
        : readWholeNumber("--tail", flags.tail, 0, limits.logTailLinesMax);
    const client = connect(flags);
    const id = await resolveRun(client, args.id);
    const options = { stream, attempt, tail, onTailOnly: tailOnlyNotice(id) };
    if (flags.json)
      await printJson(flags.follow ? client.followLog(id, options) : client.logLines(id, options));
    else if (flags.follow) await followTask(client, id, options);
    else if (tail === undefined) await printLog(client, id, options);
    else {
      const items = client.readOutput(id, { ...options, follow: false });
      for await (const item of items) await printOutput(item, stream);
    }
  }
}

/** Prints once, although each stream is a request of its own. */
function tailOnlyNotice(id: string): () => void {
  let isSaid = false;
  return () => {
    if (isSaid) return;
    isSaid = true;
    say(
      `blanket: this is only the end of the log (the last ${limits.logKeptTailBytes / 1_024} KiB of each stream), because no reachable node has all of it; \`blanket show ${shortId(id)}\` lists the copies.`,
    );
  };
}

async function printJson(items: AsyncIterable<LogItem>): Promise<void> {
  for await (const item of items) {
    if (item.kind === "end") return;
    // Server-sent events deliver a CR as LF. A log line never contains LF, so convert it back.
    const text = item.text.replaceAll("\n", "\r");
    await print(`${JSON.stringify({ stream: item.stream, text })}\n`);
  }
}

/** Prints raw bytes, so binary output is preserved. */
async function printLog(
  client: Client,
  id: string,
  { stream, attempt, onTailOnly }: LogOptions,
): Promise<void> {
  const read = (one: LogStream) => client.readLog(id, one, attempt, onTailOnly);
  if (stream !== "both") {
    // If only stderr was requested, it is the command's data and goes to stdout.
    for await (const bytes of await read(stream)) await print(bytes);
    return;
  }
  const order = await client.logOrder(id, attempt);
  for await (const part of mergedLogs(order, read)) {
    // Wait for each write to keep the order, because both streams may share one pipe.
    await new Promise((resolve) => {
      process[part.stream].write(part.bytes, resolve);
    });
  }
}

function readStream(text: string | undefined): LogChoice {
  if (text === undefined) return "both";
  if (text === "stdout" || text === "stderr" || text === "both") return text;
  throw invalidFlag("--stream", text, "use stdout, stderr or both");
}
