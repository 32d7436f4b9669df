import { string } from "@oclif/core/args";
import { Command } from "@oclif/core/command";

import { submitAndReport, reportFlags } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readList } from "../flags/read-flag.ts";
import { shellLine } from "../flags/task-flags.ts";

const runFlags = {
  tags: {
    kind: "text",
    char: "t",
    value: "TAGS",
    summary: "Comma-separated tags that a worker must have.",
  },
  ...reportFlags,
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Run extends Command {
  static override summary = "Run a shell command as a task.";
  static override description =
    "Submits the command as a task of the built-in type bash_task. Multiple arguments are quoted, so the command receives them unchanged. A single argument runs as a shell command line and can contain pipes, && and variables.";
  static override usage = "run -- COMMAND…";
  static override examples = [
    "blanket run -- make test",
    "blanket run -t gpu --follow -- python3 train.py --epochs 3",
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
    const task = {
      type: "bash_task",
      environment: { DEFAULT_COMMAND: shellLine(args.command) },
      ...(flags.tags === undefined ? {} : { tags: readList(flags.tags) }),
    };
    await submitAndReport(connect(flags), task, [], flags);
  }
}
