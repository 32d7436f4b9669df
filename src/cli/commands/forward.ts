import { resolveId } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { forward } from "../enter/forward.ts";
import { taskArgument } from "../enter/task-argument.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readWholeNumber } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";

export class Forward extends Command {
  static override summary = "Reach a task's port from this machine.";
  static override description =
    "Listens on 127.0.0.1, and passes each connection through the cluster to a port that the task has declared with --expose. It runs until you stop it, or the task ends; it follows the restarts of an @always schedule. Every user of this machine can connect.";
  static override examples = ["blanket forward notebook", "blanket forward last web 8888"];
  static override args = {
    id: taskArgument,
    name: wordArgument({ description: "The port's name. Default: the task's only port." }),
    local_port: wordArgument({
      description: "The port on this machine. Default: the task's own number if it is free.",
    }),
  };
  static override flags = oclifFlags(connectionFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Forward);
    // The name of a port starts with a letter.
    const isNumber = args.local_port === undefined && /^\d/.test(args.name ?? "");
    const [name, given] = isNumber ? [undefined, args.name] : [args.name, args.local_port];
    const port = given === undefined ? undefined : readWholeNumber("LOCAL_PORT", given, 0, 65_535);
    const client = connect(flags);
    await forward(client, await client.task(await resolveId(client, args.id)), name, port);
  }
}
