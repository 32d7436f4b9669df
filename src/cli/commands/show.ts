import { Command } from "@oclif/core/command";

import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { renderTask } from "../present/show-task.ts";
import { resolveRun, runArgument } from "../schedule/find.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, printColoured } from "../terminal/terminal.ts";

export class Show extends Command {
  static override summary = "Show the details of a task.";
  static override examples = ["blanket show 0e4f", "blanket show last --json"];
  static override args = { id: runArgument };
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Show);
    const client = connect(flags);
    const task = await client.task(await resolveRun(client, args.id));
    if (flags.json) await print(asJson(task));
    else await printColoured(renderTask(task, { ...readScreen(process.env), now: Date.now() }));
  }
}
