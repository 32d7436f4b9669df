import { Command } from "@oclif/core/command";

import { actionStates } from "../../core/task/bulk-action.ts";
import { changeFlags, changeTasks, forceFlag, heldAdvice } from "../actions/change-tasks.ts";
import { idsArgument } from "../actions/task-ids.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";

export class Retry extends Command {
  static override summary = "Make a new task like an ended one, and print its id.";
  static override description = [
    "`all` is what has failed, timed out, been stopped or is lost.",
    heldAdvice,
  ].join("\n\n");
  static override examples = ["blanket retry 0e4f", "blanket retry all -s ERROR -t render"];
  static override args = { id: idsArgument };
  static override flags = oclifFlags({ ...changeFlags, ...forceFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Retry);
    await changeTasks(args.id, flags, {
      verb: "Retry",
      states: flags.force ? ["HELD"] : actionStates.retry,
      risk: flags.force
        ? "A HELD task may still run on its node, and would then run twice."
        : undefined,
      change: (client, id) => client.retryTask(id, flags.force),
    });
  }
}
