import { string } from "@oclif/core/args";
import { Command } from "@oclif/core/command";

import { BlanketError } from "../../core/errors.ts";
import { submitAndReport, reportFlags } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { shellLine, newTaskFlags, readNewTask } from "../flags/task-flags.ts";

const runFlags = {
  tags: {
    kind: "texts",
    char: "t",
    value: "TAGS",
    summary: "Comma-separated tags that a worker must have.",
  },
  ...newTaskFlags,
  ...reportFlags,
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Run extends Command {
  static override summary = "Run a shell command as a task.";
  static override description = [
    "Submits the command as a task of the built-in type bash_task. Multiple arguments are quoted, so the command receives them unchanged. A single argument runs as a shell command line and can contain pipes, && and variables.",
    "The task starts in a new, empty directory on the node that runs it. Send files or directories there with -f, or use --cwd. The task's stdin is empty unless you pass --stdin. It is stopped after one hour unless you pass --timeout.",
  ].join("\n\n");
  static override usage = "run -- COMMAND…";
  static override examples = [
    "blanket run -- make test",
    "blanket run -t gpu --follow -- python3 train.py --epochs 3",
    "blanket run -f . --follow --get out -- ./analyse.sh",
    "blanket run --name nightly --cwd /srv --timeout 3h --retries 2 -- make",
    "blanket run --wait -- 'cd /srv && make'",
  ];
  static override args = {
    command: string({
      multiple: true,
      required: true,
      ignoreStdin: true,
      description: "The command and its arguments, after --.",
    }),
  };
  static override flags = oclifFlags(runFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Run);
    const fields = readNewTask(flags);
    if (Object.hasOwn(fields.environment ?? {}, "DEFAULT_COMMAND")) {
      throw new BlanketError(
        "COMMAND_INVALID",
        "-e cannot set DEFAULT_COMMAND, because `run` stores the command in it; use another name.",
      );
    }
    const environment = { ...fields.environment, DEFAULT_COMMAND: shellLine(args.command) };
    await submitAndReport(connect(flags), { ...fields, type: "bash_task", environment }, flags);
  }
}
