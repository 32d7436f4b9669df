import { BlanketError } from "../../core/errors.ts";
import { isFinal } from "../../core/task/state.ts";
import { resolveId } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { attachTo } from "../enter/attach.ts";
import { detachKeys } from "../enter/detach-keys.ts";
import { detach, exitAs } from "../enter/run-attached.ts";
import { taskArgument } from "../enter/task-argument.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { shortId } from "../present/short-id.ts";
import { stopSignal } from "../terminal/terminal.ts";

export class Attach extends Command {
  static override summary = "Connect to the terminal of a running task.";
  static override description = `The task must have been started with -i or --tty. If it waits, the command says why and waits too. It shows the recent screen, and exits with its exit code. Press ${detachKeys} to detach and leave it running. After a lost connection, it attaches again by itself.`;
  static override examples = ["blanket attach last", "blanket attach notebook"];
  static override args = { id: taskArgument };
  static override flags = oclifFlags(connectionFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Attach);
    const client = connect(flags);
    const task = await client.task(await resolveId(client, args.id));
    if (isFinal(task.state)) {
      const id = shortId(task.id);
      const message = `${id} has ended; use \`blanket logs ${id}\`, or \`blanket shell ${id}\` for its directory.`;
      throw new BlanketError("TRANSITION_ILLEGAL", message, { id: task.id });
    }
    const outcome = await attachTo(client, task, { signal: stopSignal() });
    try {
      if (outcome.kind === "ended") await exitAs(client, outcome.task);
      else if (task.tty) await detach(client, task, outcome.hasStarted);
    } finally {
      // A request into a silent network would keep the process alive.
      client.close();
    }
  }
}
