import { string } from "@oclif/core/args";

import { shellLine } from "../../core/shell-word.ts";
import { resolveId } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { execIn } from "../enter/exec.ts";
import { taskArgument } from "../enter/task-argument.ts";
import { connectionFlags, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";

const execFlags = {
  interactive: {
    kind: "switch",
    char: "i",
    summary: "Give the command a terminal. -it means the same.",
  },
  ...connectionFlags,
} as const satisfies FlagTable;

export class Exec extends Command {
  static override summary = "Run a command inside a task.";
  static override description =
    "The command gets the task's directory, variables, user and limits, and runs in its container. It takes no slot, reads this command's input, and ends when this command does. In an ended task, it starts in the directory that the task left. A single argument runs as a shell command line.";
  static override usage = "exec ID -- COMMAND…";
  static override examples = [
    "blanket exec last -- ls -l",
    "blanket exec train -- 'tail metrics.csv | cut -d, -f2'",
    "blanket exec -it train -- python3",
  ];
  static override args = {
    id: taskArgument,
    command: string({
      multiple: true,
      required: true,
      ignoreStdin: true,
      description: "The command and its arguments, after --.",
    }),
  };
  static override flags = oclifFlags(execFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Exec);
    const client = connect(flags);
    const id = await resolveId(client, args.id);
    await execIn(client, id, shellLine(args.command), flags.interactive);
  }
}
