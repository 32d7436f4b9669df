import { string } from "@oclif/core/args";

import { Command } from "../command.ts";
import { acrossRestart, ownTask } from "../connect/own-task.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";

export class Progress extends Command {
  static override summary = "Report progress from inside a running task.";
  static override description =
    "Progress appears in `blanket ps` and `blanket show`, and as a bar with --wait or --follow. The command reads the task id and the node's address from the task's environment. For frequent updates, write to $BLANKET_PROGRESS_FILE instead; see docs/task-types.md.";
  static override examples = ['blanket progress 40 "half way"', "blanket progress 100"];
  static override args = {
    percent: wordArgument({ required: true, description: "A number from 0 to 100." }),
    note: string({ ignoreStdin: true, description: "A short description of the current step." }),
  };
  static override flags = oclifFlags(connectionFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Progress);
    const { client, id, attempt } = ownTask("progress", flags);
    const progress = {
      progress: readPercent(args.percent),
      ...(args.note === undefined ? {} : { note: args.note }),
      ...attempt,
    };
    await acrossRestart(() => client.tellProgress(id, progress));
  }
}

function readPercent(text: string): number {
  const percent = Number(text.replace(/\s*%$/, ""));
  if (text.trim() !== "" && percent >= 0 && percent <= 100) return percent;
  throw invalidFlag("PERCENT", text, "use a number from 0 to 100");
}
