import { asJson } from "../actions/submit.ts";
import { resolveId } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { taskArgument } from "../enter/task-argument.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { shortId } from "../present/short-id.ts";
import { print } from "../terminal/terminal.ts";

export class Signal extends Command {
  static override summary = "Send a signal to a running task.";
  static override description =
    "The signal goes to the task's program, past any shell that has no trap for it. To stop a task, use `blanket cancel`.";
  static override examples = ["blanket signal train USR1", "blanket signal last HUP"];
  static override args = {
    id: taskArgument,
    signal: wordArgument({
      required: true,
      description: "A name, with or without SIG, or a number.",
    }),
  };
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Signal);
    const client = connect(flags);
    const sent = await client.signal(await resolveId(client, args.id), args.signal);
    await print(flags.json ? asJson(sent) : `sent ${sent.signal} to ${shortId(sent.id)}\n`);
  }
}
