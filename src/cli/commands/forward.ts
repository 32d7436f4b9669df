import { sharesNoPort } from "../../core/rights/shared-ports.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { createCallerCheck } from "../enter/forward-callers.ts";
import { choosePort } from "../enter/forward-port.ts";
import { firstRun } from "../enter/forward-schedule.ts";
import { forward } from "../enter/forward.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { findTaskOrSchedule } from "../schedule/find.ts";

export class Forward extends Command {
  static override summary = "Reach a task's port from this machine.";
  static override description =
    "Listens on 127.0.0.1, and passes each connection through the cluster to a port on which the task's own processes listen. A container with its own network offers only the ports of --expose. It runs until you stop it, or the task ends. On Linux, only you and root can connect. On other systems, every user of this machine can.\n\nWith a schedule's name, or a run of an @always schedule, it waits for the next run and follows restarts and moves. A connection then waits up to 2 minutes for the port to listen.\n\nIf you may not enter the task, you can still reach a port that it shares, as with --expose web:shared.";
  static override examples = [
    "blanket forward notebook",
    "blanket forward train 6006",
    "blanket forward last web 8888",
  ];
  static override args = {
    id: wordArgument({
      required: true,
      description:
        "Task id, or a unique prefix, name or key, or the name of a schedule. `last` is your newest task.",
    }),
    port: wordArgument({
      description:
        "The port's number, or its name from --expose. If the task has exactly one name, that is the default, and a number alone is LOCAL_PORT.",
    }),
    local_port: wordArgument({
      description: "The port on this machine. Default: the task's own number if it is free.",
    }),
  };
  static override flags = oclifFlags({
    ...connectionFlags,
    "all-users": { kind: "switch", summary: "Let every user of this machine connect." },
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Forward);
    const client = connect(flags);
    const found = await findTaskOrSchedule(client, args.id, "change");
    const isTask = typeof found === "string";
    const task = isTask ? await client.task(found) : await firstRun(client, found);
    // A private task shows only the ports that it shares.
    if (task.private && task.ports.length === 0)
      throw sharesNoPort(args.id, { owner: task.owner, private: true });
    const choice = choosePort(task, args.port, args.local_port);
    await forward(client, task, choice, {
      schedule: isTask ? undefined : found.name,
      checkCaller: flags["all-users"] ? undefined : createCallerCheck(),
    });
  }
}
