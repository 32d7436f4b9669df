import type { Client } from "../../client/client.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { psFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, refuseFlags, usage } from "../flags/read-flag.ts";
import { ps, readPsOptions, type PsOptions } from "../ps/ps.ts";
import { watchPs } from "../ps/watch-ps.ts";
import { readScreen } from "../terminal/screen.ts";
import { endWithoutReaders, print } from "../terminal/terminal.ts";
import { ownTerminal } from "../watch/terminal-page.ts";
import { untilQuit } from "../watch/until-quit.ts";

export class Ps extends Command {
  static override summary = "List active and recently ended tasks.";
  static override description = [
    "Lists tasks that have not ended or that ended in the last hour, oldest first, followed by a summary line. With --all, --states, --name, --label, --search, --node, --since or --until, older tasks are included.",
    "NAME is the task's name, or else its command. In a pipe it is the last column. The table shows the newest 500 tasks; --quiet, --json and --template print all of them.",
    "On a terminal, the successful runs of each schedule are one row; --schedule NAME lists them all.",
    "An array or a workflow run is one row with its counts. --group lists the members that it has launched so far, however old, without those that a retry replaced. --limit then selects the first members. If they wrote results to $BLANKET_OUTPUT, each parameter and result has a column.",
  ].join("\n\n");
  static override examples = [
    "blanket ps",
    "blanket ps -s failed --since yesterday",
    "blanket ps --search train.py --label team=data",
    "blanket ps -q -t render | xargs blanket cancel",
    "blanket ps --group thumbs -s failed",
    "blanket ps --group grid -s success --sort loss -l 1",
    "blanket ps --sort size -l 10",
    "blanket ps -w -s RUNNING",
    "blanket ps --template '{{.id}} {{.state}}'",
  ];
  static override flags = oclifFlags(psFlags);
  static override usualFlags = {
    Filters: [
      "all",
      "states",
      "types",
      "name",
      "label",
      "search",
      "node",
      "since",
      "mine",
      "group",
      "limit",
    ],
    Output: ["watch", "output", "quiet", "json"],
  };

  async run(): Promise<void> {
    const { flags } = await this.parse(Ps);
    endWithoutReaders();
    const options = readPsOptions(flags);
    if (flags.group !== undefined)
      return listMembers(connect(flags), flags.group, options, flags.watch);
    if (flags.watch) {
      refuseFlags(flags, ["sort"], "cannot be used with --watch");
      refuseWithoutTerminal();
      return untilQuit((signal) => watchPs(connect(flags), options, ownTerminal(), signal));
    }
    const screen = { ...readScreen(process.env), now: Date.now() };
    const list = options.sort ? (await import("../ps/by-size.ts")).psBySize : ps;
    for await (const part of list(connect(flags), options, screen)) await print(Buffer.from(part));
  }
}

async function listMembers(
  client: Client,
  word: string,
  options: PsOptions,
  isWatched: boolean,
): Promise<void> {
  if (word === "") throw invalidFlag("--group", word, "pass the id of an array or a workflow run");
  if (isWatched) refuseWithoutTerminal();
  const { psGroup, watchGroup } = await import("../groups/member-table.ts");
  const { resolveRun } = await import("../schedule/find.ts");
  const id = await resolveRun(client, word);
  if (isWatched)
    return untilQuit((signal) => watchGroup(client, id, options, ownTerminal(), signal));
  const screen = { ...readScreen(process.env), now: Date.now() };
  for await (const part of psGroup(client, id, options, screen)) await print(Buffer.from(part));
}

function refuseWithoutTerminal(): void {
  if (process.stdout.isTTY && process.env["TERM"] !== "dumb") return;
  throw usage("--watch requires a terminal that can redraw; in scripts, use `blanket events`.");
}
