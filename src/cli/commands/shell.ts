import { shellCommand } from "../../core/stream/commands.ts";
import { resolveId } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { execIn } from "../enter/exec.ts";
import { taskArgument } from "../enter/task-argument.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";

export class Shell extends Command {
  static override summary = "Open a shell inside a task.";
  static override description =
    "Short for `blanket exec -i ID -- bash`. The task may be running or have ended. The shell ends when its connection does; for one that lasts, use `blanket run -i -- bash`.";
  static override examples = ["blanket shell last", "blanket shell train"];
  static override args = { id: taskArgument };
  static override flags = oclifFlags(connectionFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Shell);
    const client = connect(flags);
    await execIn(client, await resolveId(client, args.id), shellCommand, true);
  }
}
