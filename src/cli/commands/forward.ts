import { resolveId, refusePrivate } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { choosePort } from "../enter/forward-port.ts";
import { forward } from "../enter/forward.ts";
import { taskArgument } from "../enter/task-argument.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";

export class Forward extends Command {
  static override summary = "Reach a task's port from this machine.";
  static override description =
    "Listens on 127.0.0.1, and passes each connection through the cluster to a port on which the task's own processes listen. A container with its own network offers only the ports of --expose. It runs until you stop it, or the task ends; it follows the restarts of an @always schedule. Every user of this machine can connect.";
  static override examples = [
    "blanket forward notebook",
    "blanket forward train 6006",
    "blanket forward last web 8888",
  ];
  static override args = {
    id: taskArgument,
    port: wordArgument({
      description:
        "The port's number, or its name from --expose. If the task has exactly one name, that is the default, and a number alone is LOCAL_PORT.",
    }),
    local_port: wordArgument({
      description: "The port on this machine. Default: the task's own number if it is free.",
    }),
  };
  static override flags = oclifFlags(connectionFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Forward);
    const client = connect(flags);
    const task = await client.task(await resolveId(client, args.id));
    refusePrivate(task);
    await forward(client, task, choosePort(task, args.port, args.local_port));
  }
}
