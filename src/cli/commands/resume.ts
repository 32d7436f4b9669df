import { Command } from "@oclif/core/command";

import { actionStates } from "../../core/task/bulk-action.ts";
import { changeFlags, changeTasks } from "../actions/change-tasks.ts";
import { idsArgument } from "../actions/task-ids.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";

export class Resume extends Command {
  static override summary = "Allow paused tasks to start.";
  static override description = "`all` selects every PAUSED task.";
  static override examples = ["blanket resume 0e4f", "blanket resume all -y"];
  static override args = { id: idsArgument };
  static override flags = oclifFlags(changeFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Resume);
    await changeTasks(args.id, flags, {
      verb: "Resume",
      states: actionStates.resume,
      change: (client, id) => client.resumeTask(id),
    });
  }
}
